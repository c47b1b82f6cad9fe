// franz-go as a member of a share group: see ../../README.md.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type delivery struct {
	Value       string `json:"value"`
	Attempt     int32  `json:"attempt"`
	IsConfirmed bool   `json:"isConfirmed"`
}

func main() {
	log.SetFlags(0)
	bootstrap, topic, group := os.Args[1], os.Args[2], os.Args[3]
	work, err := time.ParseDuration(os.Args[4] + "ms")
	check(err)
	var hasFailed atomic.Bool
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.ConsumeTopics(topic),
		kgo.ShareGroup(group),
		kgo.ShareMaxRecords(10),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				hasFailed.Store(true)
			}
		}),
	)
	check(err)
	defer client.Close()
	running, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	output := json.NewEncoder(os.Stdout)
	for {
		fetches := client.PollFetches(running)
		if running.Err() != nil {
			return
		}
		check(fetches.Err())
		var deliveries []delivery
		fetches.EachRecord(func(record *kgo.Record) {
			time.Sleep(work)
			deliveries = append(deliveries, delivery{Value: string(record.Value), Attempt: record.DeliveryCount()})
			record.Ack(answerTo(record))
		})
		check(client.FlushAcks(context.Background()))
		isConfirmed := !hasFailed.Swap(false)
		for _, shown := range deliveries {
			shown.IsConfirmed = isConfirmed
			check(output.Encode(shown))
		}
	}
}

func answerTo(record *kgo.Record) kgo.AckStatus {
	value := string(record.Value)
	switch {
	case strings.HasPrefix(value, "reject"):
		return kgo.AckReject
	case strings.HasPrefix(value, "release") && record.DeliveryCount() == 1:
		return kgo.AckRelease
	default:
		return kgo.AckAccept
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
