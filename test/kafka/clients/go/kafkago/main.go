// kafka-go as ../../README.md asks: create, produce, read and consume.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/segmentio/kafka-go"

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
	case "read":
		read(running, bootstrap, topic, number(arguments[0]))
	case "consume":
		show(running, kafka.NewReader(kafka.ReaderConfig{
			Brokers:        bootstrap,
			Topic:          topic,
			GroupID:        arguments[0],
			SessionTimeout: time.Duration(number(arguments[1])) * time.Millisecond,
		}))
	}
}

func create(bootstrap []string, topic string, partitions int64) {
	client := kafka.Client{Addr: kafka.TCP(bootstrap...)}
	config := kafka.TopicConfig{Topic: topic, NumPartitions: int(partitions), ReplicationFactor: -1}
	answer, err := client.CreateTopics(context.Background(), &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{config}})
	check(err)
	check(answer.Errors[topic])
}

func produce(bootstrap []string, topic string, codec string) {
	writer := kafka.Writer{
		Addr:         kafka.TCP(bootstrap...),
		Topic:        topic,
		Balancer:     kafka.Murmur2Balancer{},
		RequiredAcks: kafka.RequireAll,
		Async:        true,
		Completion: func(messages []kafka.Message, err error) {
			check(err)
			for _, message := range messages {
				fmt.Println(message.WriterData)
			}
		},
	}
	if codec != "none" {
		check(writer.Compression.UnmarshalText([]byte(codec)))
	}
	lines.Each(func(line string, record lines.Record) {
		message := kafka.Message{
			Key:        lines.Bytes(record.Key),
			Value:      lines.Bytes(record.Value),
			Time:       time.UnixMilli(record.Timestamp),
			WriterData: line,
		}
		for name, value := range record.Headers {
			message.Headers = append(message.Headers, kafka.Header{Key: name, Value: []byte(value)})
		}
		check(writer.WriteMessages(context.Background(), message))
	})
	check(writer.Close())
}

// read has a reader for each partition: only a group's reader has them all.
func read(running context.Context, bootstrap []string, topic string, sinceMs int64) {
	connection, err := kafka.Dial("tcp", bootstrap[0])
	check(err)
	partitions, err := connection.ReadPartitions(topic)
	check(err)
	for _, partition := range partitions {
		reader := kafka.NewReader(kafka.ReaderConfig{Brokers: bootstrap, Topic: topic, Partition: partition.ID, IsolationLevel: kafka.ReadCommitted})
		check(reader.SetOffsetAt(running, time.UnixMilli(sinceMs)))
		go show(running, reader)
	}
	<-running.Done()
}

func show(running context.Context, reader *kafka.Reader) {
	for {
		message, err := reader.ReadMessage(running)
		if running.Err() != nil {
			break
		}
		// The reader reports a lost connection, and connects again by itself.
		if errors.As(err, new(*net.OpError)) {
			continue
		}
		check(err)
		headers := map[string]string{}
		for _, header := range message.Headers {
			headers[header.Key] = string(header.Value)
		}
		lines.Show(lines.Stored{
			Partition: int32(message.Partition),
			Offset:    message.Offset,
			Record: lines.Record{
				Key:       lines.Text(message.Key),
				Value:     lines.Text(message.Value),
				Headers:   headers,
				Timestamp: message.Time.UnixMilli(),
			},
		})
	}
	check(reader.Close())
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
