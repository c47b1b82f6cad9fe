// This program produces and consumes with generated gRPC stubs, as docs/guides/grpc.md explains.
package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	pb "example/stratalog/v1"
)

const usage = `usage: client HOST:PORT,... produce TOPIC    (reads KEY=VALUE lines)
       client HOST:PORT,... consume TOPIC GROUP`

const lineBytesMax = 16 << 20

func main() {
	log.SetFlags(0)
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(args []string) error {
	produces := len(args) == 3 && args[1] == "produce"
	consumes := len(args) == 4 && args[1] == "consume"
	if !produces && !consumes {
		return errors.New(usage)
	}
	c, err := newClient(strings.Split(args[0], ","), args[2])
	if err != nil {
		return err
	}
	if produces {
		return produce(c)
	}
	return consume(c, args[3])
}

func produce(c *client) error {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, lineBytesMax)
	for lines.Scan() {
		key, value, _ := bytes.Cut(lines.Bytes(), []byte("="))
		// A nil value would be a tombstone.
		record := &pb.Record{Key: key, Value: append([]byte{}, value...)}
		partition, offset, err := c.produce(record)
		if err != nil {
			return err
		}
		show(partition, offset, record)
	}
	return lines.Err()
}

func consume(c *client, group string) error {
	offsets, err := c.committed(group)
	if err != nil {
		return err
	}
	for partition := uint32(0); ; partition = (partition + 1) % c.partitionCount {
		records, nextOffset, err := c.fetch(partition, offsets[partition])
		if err != nil {
			return err
		}
		for _, record := range records {
			show(partition, record.Offset, record)
		}
		if nextOffset != offsets[partition] {
			if err := c.commit(group, partition, nextOffset); err != nil {
				return err
			}
			offsets[partition] = nextOffset
		}
	}
}

func show(partition uint32, offset int64, record *pb.Record) {
	fmt.Printf("%d/%d %s=%s\n", partition, offset, record.Key, record.Value)
}
