package main

import (
	"context"
	"encoding/binary"
	"log"
	"net"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "example/stratalog/v1"
)

const (
	callTimeout  = 10 * time.Second
	retryTimeout = 60 * time.Second
)

var retriable = []codes.Code{
	codes.Unavailable,
	codes.ResourceExhausted,
	codes.DeadlineExceeded,
	codes.Aborted,
	codes.NotFound, // A broker may not have heard of a new topic yet.
}

// partitionOf hashes a key with Murmur2, and chooses the same partition as the SDK.
func partitionOf(key []byte, partitionCount uint32) uint32 {
	const multiplier = 0x5bd1e995
	h := 0x9747b28c ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		word := binary.LittleEndian.Uint32(key) * multiplier
		h = (h * multiplier) ^ ((word ^ (word >> 24)) * multiplier)
	}
	if len(key) > 0 {
		var rest [4]byte
		copy(rest[:], key)
		h = (h ^ binary.LittleEndian.Uint32(rest[:])) * multiplier
	}
	h = (h ^ (h >> 13)) * multiplier
	return ((h ^ (h >> 15)) & 0x7fffffff) % partitionCount
}

// A client works with one topic. It is not safe for concurrent use.
type client struct {
	topic          string
	partitionCount uint32
	seeds          []string
	seedIndex      int
	connections    map[string]*grpc.ClientConn
	leaders        map[uint32]string
	coordinators   map[string]string
}

func newClient(seeds []string, topic string) (*client, error) {
	c := &client{
		topic:        topic,
		seeds:        seeds,
		connections:  map[string]*grpc.ClientConn{},
		leaders:      map[uint32]string{},
		coordinators: map[string]string{},
	}
	return c, c.retry(func(ctx context.Context) (err error) {
		c.partitionCount, err = c.findLeaders(ctx)
		return err
	})
}

func (c *client) connect(address string) (*grpc.ClientConn, error) {
	if conn := c.connections[address]; conn != nil {
		return conn, nil
	}
	// By default, gRPC waits up to two minutes before it tries a broker again.
	params := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: callTimeout}
	params.Backoff.MaxDelay = 2 * time.Second
	conn, err := grpc.NewClient(address,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithConnectParams(params))
	c.connections[address] = conn
	return conn, err
}

func (c *client) nextSeed() (*grpc.ClientConn, error) {
	c.seedIndex = (c.seedIndex + 1) % len(c.seeds)
	return c.connect(c.seeds[c.seedIndex])
}

func addressOf(host string, port uint32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// findLeaders fills the cache of leaders, and returns the number of partitions.
func (c *client) findLeaders(ctx context.Context) (uint32, error) {
	conn, err := c.nextSeed()
	if err != nil {
		return 0, err
	}
	request := &pb.GetMetadataRequest{Topics: []string{c.topic}}
	response, err := pb.NewMetadataServiceClient(conn).GetMetadata(ctx, request)
	if err != nil {
		return 0, err
	}
	topic := response.Topics[0]
	if topic.Error != nil {
		return 0, status.Error(codes.NotFound, topic.Error.Message)
	}
	for _, partition := range topic.Partitions {
		for _, broker := range response.Brokers {
			if broker.BrokerId == partition.GetLeaderId() {
				c.leaders[partition.Partition] = addressOf(broker.Host, broker.Port)
			}
		}
	}
	return uint32(len(topic.Partitions)), nil
}

func (c *client) leader(ctx context.Context, partition uint32) (*grpc.ClientConn, error) {
	if c.leaders[partition] == "" {
		if _, err := c.findLeaders(ctx); err != nil {
			return nil, err
		}
	}
	if c.leaders[partition] == "" {
		return nil, status.Errorf(codes.Unavailable, "partition %d has no leader", partition)
	}
	return c.connect(c.leaders[partition])
}

// produce stores a record at least once: a retry after a lost response stores it again.
func (c *client) produce(record *pb.Record) (partition uint32, offset int64, err error) {
	partition = partitionOf(record.Key, c.partitionCount)
	request := &pb.ProduceRequest{Topic: c.topic, Partition: partition, Records: []*pb.Record{record}}
	err = c.retry(func(ctx context.Context) error {
		conn, err := c.leader(ctx, partition)
		if err != nil {
			return err
		}
		response, err := pb.NewProduceServiceClient(conn).Produce(ctx, request)
		offset = response.GetBaseOffset()
		return err
	})
	return partition, offset, err
}

// fetch returns the records from an offset on, and the offset for the next call.
func (c *client) fetch(partition uint32, offset int64) ([]*pb.Record, int64, error) {
	request := &pb.FetchRequest{Topic: c.topic, Partition: partition, Offset: offset, MaxWaitMs: 100}
	var response *pb.FetchResponse
	var trailers metadata.MD
	err := c.retry(func(ctx context.Context) error {
		conn, err := c.leader(ctx, partition)
		if err != nil {
			return err
		}
		response, err = pb.NewFetchServiceClient(conn).Fetch(ctx, request, grpc.Trailer(&trailers))
		return err
	})
	if failure := errorOf(trailers); failure.GetCode() == "OFFSET_OUT_OF_RANGE" {
		for _, detail := range failure.Details {
			if start := int64(detail.GetNumber()); detail.Key == "logStartOffset" && offset < start {
				log.Printf("skipping deleted records: %s", failure.Message)
				return nil, start, nil
			}
		}
	}
	return response.GetRecords(), response.GetNextOffset(), err
}

// errorOf returns the broker's error, or nil if it sent none.
func errorOf(trailers metadata.MD) *pb.Error {
	failure, values := &pb.Error{}, trailers.Get("stratalog-error-bin")
	if len(values) == 0 || proto.Unmarshal([]byte(values[0]), failure) != nil {
		return nil
	}
	return failure
}

func (c *client) coordinator(ctx context.Context, group string) (*grpc.ClientConn, error) {
	if c.coordinators[group] == "" {
		conn, err := c.nextSeed()
		if err != nil {
			return nil, err
		}
		request := &pb.FindCoordinatorRequest{GroupId: group}
		broker, err := pb.NewGroupServiceClient(conn).FindCoordinator(ctx, request)
		if err != nil {
			return nil, err
		}
		c.coordinators[group] = addressOf(broker.Host, broker.Port)
	}
	return c.connect(c.coordinators[group])
}

func (c *client) committed(group string) (map[uint32]int64, error) {
	request := &pb.FetchOffsetsRequest{GroupId: group}
	offsets := map[uint32]int64{}
	return offsets, c.retry(func(ctx context.Context) error {
		conn, err := c.coordinator(ctx, group)
		if err != nil {
			return err
		}
		response, err := pb.NewGroupServiceClient(conn).FetchOffsets(ctx, request)
		for _, each := range response.GetOffsets() {
			if each.Topic == c.topic {
				offsets[each.Partition] = max(each.Offset, 0)
			}
		}
		return err
	})
}

func (c *client) commit(group string, partition uint32, offset int64) error {
	offsets := []*pb.PartitionOffset{{Topic: c.topic, Partition: partition, Offset: offset}}
	request := &pb.CommitOffsetsRequest{GroupId: group, Offsets: offsets}
	return c.retry(func(ctx context.Context) error {
		conn, err := c.coordinator(ctx, group)
		if err != nil {
			return err
		}
		_, err = pb.NewGroupServiceClient(conn).CommitOffsets(ctx, request)
		return err
	})
}

// retry repeats a call, and forgets the leaders and coordinators after each failure.
func (c *client) retry(call func(context.Context) error) error {
	deadline := time.Now().Add(retryTimeout)
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		err := call(ctx)
		cancel()
		if !slices.Contains(retriable, status.Code(err)) || time.Now().After(deadline) {
			return err
		}
		log.Printf("retrying: %v", err)
		clear(c.leaders)
		clear(c.coordinators)
		time.Sleep(pause)
	}
}
