// Package lines has records as lines of JSON, as ../../README.md describes them.
package lines

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
)

// Record is what a producer is given.
type Record struct {
	Key       *string           `json:"key"`
	Value     *string           `json:"value"`
	Headers   map[string]string `json:"headers"`
	Timestamp int64             `json:"timestamp"`
}

// Stored is what a consumer shows.
type Stored struct {
	Partition int32 `json:"partition"`
	Offset    int64 `json:"offset"`
	Record
}

// Each reads standard input to its end and hands on every line with its record.
func Each(handle func(line string, record Record)) {
	input := bufio.NewScanner(os.Stdin)
	for input.Scan() {
		var record Record
		if err := json.Unmarshal(input.Bytes(), &record); err != nil {
			log.Fatal(err)
		}
		handle(input.Text(), record)
	}
}

// EachStep reads the steps of transactions from standard input, and prints each one when it is done.
func EachStep(handle func(step string, value string)) {
	input := bufio.NewScanner(os.Stdin)
	for input.Scan() {
		step, value, _ := strings.Cut(input.Text(), " ")
		handle(step, value)
		fmt.Println(step)
	}
}

// Show prints a record as one line.
func Show(stored Stored) {
	line, err := json.Marshal(stored)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(line))
}

// Bytes keeps the difference between no text and an empty one.
func Bytes(text *string) []byte {
	if text == nil {
		return nil
	}
	return []byte(*text)
}

// Text is the opposite of Bytes.
func Text(bytes []byte) *string {
	if bytes == nil {
		return nil
	}
	text := string(bytes)
	return &text
}
