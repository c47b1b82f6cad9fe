// franz-go as ../../README.md asks: create, produce, transact, read and consume.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"kafka-clients/lines"
)

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

var committedOnly = kgo.FetchIsolationLevel(kgo.ReadCommitted())

func main() {
	log.SetFlags(0)
	command, bootstrap, topic, arguments := os.Args[1], os.Args[2], os.Args[3], os.Args[4:]
	seeds := kgo.SeedBrokers(strings.Split(bootstrap, ",")...)
	switch command {
	case "create":
		create(connect(seeds), topic, number(arguments[0]))
	case "produce":
		produce(connect(seeds, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(codecs[arguments[0]])))
	case "transact":
		transact(seeds, topic, arguments[0], arguments[1])
	case "read":
		since := kgo.NewOffset().AfterMilli(number(arguments[0]))
		show(connect(seeds, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(since), committedOnly))
	case "consume":
		timeout := time.Duration(number(arguments[1])) * time.Millisecond
		show(connect(seeds, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(arguments[0]), kgo.SessionTimeout(timeout)))
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(options...)
	check(err)
	return client
}

func create(client *kgo.Client, topic string, partitions int64) {
	_, err := kadm.NewClient(client).CreateTopic(context.Background(), int32(partitions), -1, nil, topic)
	check(err)
}

func produce(client *kgo.Client) {
	lines.Each(func(line string, record lines.Record) {
		message := &kgo.Record{
			Key:       lines.Bytes(record.Key),
			Value:     lines.Bytes(record.Value),
			Timestamp: time.UnixMilli(record.Timestamp),
		}
		for name, value := range record.Headers {
			message.Headers = append(message.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
		}
		client.Produce(context.Background(), message, func(_ *kgo.Record, err error) {
			check(err)
			fmt.Println(line)
		})
	})
	check(client.Flush(context.Background()))
}

func transact(seeds kgo.Opt, topic string, id string, group string) {
	session, err := kgo.NewGroupTransactSession(seeds, kgo.TransactionalID(id), kgo.DefaultProduceTopic(topic),
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), committedOnly)
	check(err)
	always := context.Background()
	lines.EachStep(func(step string, value string) {
		switch step {
		case "begin":
			check(session.Begin())
		case "send":
			check(session.ProduceSync(always, kgo.StringRecord(value)).FirstErr())
		case "offset":
			// A session commits the offsets of what it has polled.
			for next := int64(0); next < number(value); {
				session.PollRecords(always, 1).EachRecord(func(record *kgo.Record) { next = record.Offset + 1 })
			}
		case "commit", "abort":
			isCommitted, err := session.End(always, step == "commit")
			check(err)
			if step == "commit" && !isCommitted {
				log.Fatal("the session has aborted the transaction")
			}
		}
	})
	session.Close()
}

func show(client *kgo.Client) {
	running, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	for running.Err() == nil {
		client.PollFetches(running).EachRecord(func(record *kgo.Record) {
			headers := map[string]string{}
			for _, header := range record.Headers {
				headers[header.Key] = string(header.Value)
			}
			lines.Show(lines.Stored{
				Partition: record.Partition,
				Offset:    record.Offset,
				Record: lines.Record{
					Key:       lines.Text(record.Key),
					Value:     lines.Text(record.Value),
					Headers:   headers,
					Timestamp: record.Timestamp.UnixMilli(),
				},
			})
		})
	}
	client.Close()
}

func number(text string) int64 {
	value, err := strconv.ParseInt(text, 10, 64)
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
