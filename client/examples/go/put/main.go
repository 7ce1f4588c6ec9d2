// Put writes each "KEY DATA" line of standard input to a stream, exactly once.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	pb "trireme.dev/examples/gen/trireme/v1"
	"trireme.dev/examples/trireme"
)

const (
	batchRecords = 500
	batchBytes   = 5 << 20
)

// putBatch returns once every record is written. The numbers make retries safe.
func putBatch(ctx context.Context, records pb.RecordsClient, stream, producerID string, batch []*pb.PutRecordsEntry) error {
	ctx, cancel := context.WithTimeout(ctx, trireme.RetryLimit)
	defer cancel()
	for failures := 1; len(batch) > 0; failures++ {
		response, err := records.PutRecords(ctx, &pb.PutRecordsRequest{
			StreamName: stream,
			Records:    batch,
			Producer:   &pb.Producer{ProducerId: producerID, Epoch: 1, OldestNumber: batch[0].Number},
		})
		if err != nil {
			return err
		}
		// The call can succeed although some of its records have failed.
		var failed []*pb.PutRecordsEntry
		for i, result := range response.Records {
			if result.ErrorCode == "" {
				continue
			}
			err = fmt.Errorf("%s: %s", result.ErrorCode, result.ErrorMessage)
			if result.ErrorCode != "ProvisionedThroughputExceededException" && result.ErrorCode != "InternalFailure" {
				return err
			}
			failed = append(failed, batch[i])
		}
		if batch = failed; len(batch) > 0 && !trireme.Backoff(ctx, failures, 0) {
			return err
		}
	}
	return nil
}

func put(ctx context.Context, c *trireme.Connection) error {
	if len(os.Args) != 2 {
		return errors.New("usage: put STREAM")
	}
	records, stream, producerID := pb.NewRecordsClient(c), os.Args[1], trireme.RandomID()
	var batch []*pb.PutRecordsEntry
	var number uint64
	keys, size := map[string]bool{}, 0
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 10<<20)
	for lines.Scan() {
		line := lines.Text()
		key, data, _ := strings.Cut(line, " ")
		// A batch has each key at most once. Otherwise a record that is retried
		// could be written after a later record with the same key.
		if keys[key] || len(batch) == batchRecords || size+len(line) > batchBytes {
			if err := putBatch(ctx, records, stream, producerID, batch); err != nil {
				return err
			}
			batch, keys, size = nil, map[string]bool{}, 0
		}
		number++
		batch = append(batch, &pb.PutRecordsEntry{PartitionKey: key, Data: []byte(data), Number: number})
		keys[key] = true
		size += len(line)
	}
	if err := lines.Err(); err != nil {
		return err
	}
	if err := putBatch(ctx, records, stream, producerID, batch); err != nil {
		return err
	}
	_, err := fmt.Printf("put %d records\n", number)
	return err
}

func main() { trireme.Main(put) }
