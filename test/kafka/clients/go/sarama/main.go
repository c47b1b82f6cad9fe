// sarama as ../../README.md asks: create, produce, transact, read and consume.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/IBM/sarama"

	"kafka-clients/lines"
)

func main() {
	log.SetFlags(0)
	command, bootstrap, topic, arguments := os.Args[1], strings.Split(os.Args[2], ","), os.Args[3], os.Args[4:]
	running, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	switch command {
	case "create":
		create(bootstrap, topic, number(arguments[0]))
	case "produce":
		produce(bootstrap, topic, arguments[0])
	case "transact":
		transact(bootstrap, topic, arguments[0], arguments[1])
	case "read":
		read(running, bootstrap, topic, number(arguments[0]))
	case "consume":
		consume(running, bootstrap, topic, arguments[0], number(arguments[1]))
	}
}

func create(bootstrap []string, topic string, partitions int64) {
	admin, err := sarama.NewClusterAdmin(bootstrap, sarama.NewConfig())
	check(err)
	detail := &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: -1}
	check(admin.CreateTopic(topic, detail, false))
	check(admin.Close())
}

func produce(bootstrap []string, topic string, codec string) {
	config := sarama.NewConfig()
	check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	config.Producer.Return.Successes = true
	// An idempotent producer needs all three.
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	producer, err := sarama.NewAsyncProducer(bootstrap, config)
	check(err)

	var reports, unacknowledged sync.WaitGroup
	reports.Go(func() {
		for message := range producer.Successes() {
			fmt.Println(message.Metadata)
			unacknowledged.Done()
		}
	})
	reports.Go(func() {
		for failure := range producer.Errors() {
			log.Fatal(failure)
		}
	})
	lines.Each(func(line string, record lines.Record) {
		message := &sarama.ProducerMessage{Topic: topic, Timestamp: time.UnixMilli(record.Timestamp), Metadata: line}
		if record.Key != nil {
			message.Key = sarama.StringEncoder(*record.Key)
		}
		if record.Value != nil {
			message.Value = sarama.StringEncoder(*record.Value)
		}
		for name, value := range record.Headers {
			message.Headers = append(message.Headers, sarama.RecordHeader{Key: []byte(name), Value: []byte(value)})
		}
		unacknowledged.Add(1)
		producer.Input() <- message
	})
	// A producer that is closing can fail a message instead of sending it.
	unacknowledged.Wait()
	producer.AsyncClose()
	reports.Wait()
}

func transact(bootstrap []string, topic string, id string, group string) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	config.Producer.Transaction.ID = id
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	check(err)
	lines.EachStep(func(step string, value string) {
		switch step {
		case "begin":
			check(producer.BeginTxn())
		case "send":
			_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)})
			check(err)
		case "offset":
			offsets := map[string][]*sarama.PartitionOffsetMetadata{topic: {{Offset: number(value)}}}
			check(producer.AddOffsetsToTxn(offsets, group))
		case "commit":
			check(producer.CommitTxn())
		case "abort":
			check(producer.AbortTxn())
		}
	})
	check(producer.Close())
}

func read(running context.Context, bootstrap []string, topic string, sinceMs int64) {
	config := sarama.NewConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	client, err := sarama.NewClient(bootstrap, config)
	check(err)
	consumer, err := sarama.NewConsumerFromClient(client)
	check(err)
	partitions, err := client.Partitions(topic)
	check(err)
	for _, partition := range partitions {
		offset, err := client.GetOffset(topic, partition, sinceMs)
		check(err)
		// No record is that young: the answer is -1, which also stands for the newest.
		messages, err := consumer.ConsumePartition(topic, partition, offset)
		check(err)
		go func() {
			for message := range messages.Messages() {
				show(message)
			}
		}()
	}
	<-running.Done()
}

// member is one member of a group.
type member struct{}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		show(message)
		session.MarkMessage(message, "")
	}
	return nil
}

func consume(running context.Context, bootstrap []string, topic string, groupID string, sessionTimeoutMs int64) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Group.Session.Timeout = time.Duration(sessionTimeoutMs) * time.Millisecond
	group, err := sarama.NewConsumerGroup(bootstrap, groupID, config)
	check(err)
	for running.Err() == nil {
		// It returns at every change of the group.
		check(group.Consume(running, []string{topic}, member{}))
	}
	check(group.Close())
}

func show(message *sarama.ConsumerMessage) {
	headers := map[string]string{}
	for _, header := range message.Headers {
		headers[string(header.Key)] = string(header.Value)
	}
	lines.Show(lines.Stored{
		Partition: message.Partition,
		Offset:    message.Offset,
		Record: lines.Record{
			Key:       lines.Text(message.Key),
			Value:     lines.Text(message.Value),
			Headers:   headers,
			Timestamp: message.Timestamp.UnixMilli(),
		},
	})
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
