// franz-go as a pipeline: see ../../README.md.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	log.SetFlags(0)
	bootstrap, input, output, group, transactionalID := os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5]
	session, err := kgo.NewGroupTransactSession(
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.ConsumeTopics(input),
		kgo.ConsumerGroup(group),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.SessionTimeout(6*time.Second),
		kgo.HeartbeatInterval(time.Second),
		kgo.TransactionalID(transactionalID),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
	)
	check(err)
	ctx := context.Background()
	// Ends what a predecessor has left open. Its pending offsets would hold the first poll up.
	_, _, err = session.Client().ProducerID(ctx)
	check(err)
	for {
		records := session.PollFetches(ctx).Records()
		if len(records) == 0 {
			continue
		}
		check(session.Begin())
		sent := kgo.AbortingFirstErrPromise(session.Client())
		for _, record := range records {
			value := []byte(string(record.Value) + "|copied")
			session.Produce(ctx, &kgo.Record{Topic: output, Partition: record.Partition, Value: value}, sent.Promise())
		}
		// After an abort the session goes back to the group's offsets.
		_, err := session.End(ctx, sent.Err() == nil)
		check(err)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
