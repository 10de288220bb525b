package main

import (
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
)

const (
	timeout      = 10 * time.Minute
	pollInterval = 250 * time.Millisecond
	maxCallers   = 20
)

// A failure is the panic that ends a run. The benchmark reports it, and continues with the other runs.
type failure struct{ error }

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(condition bool, format string, arguments ...any) {
	if !condition {
		check(fmt.Errorf(format, arguments...))
	}
}

// attempt turns a failure into an error.
func attempt(work func()) (err error) {
	defer func() {
		cause := recover()
		if failed, ok := cause.(failure); ok {
			err = failed.error
		} else if cause != nil {
			panic(cause)
		}
	}()
	work()
	return nil
}

// inParallel calls work with each number below count, and passes on the first failure.
func inParallel(count int, work func(int)) {
	var all sync.WaitGroup
	errors := make([]error, min(count, maxCallers))
	for caller := range errors {
		all.Go(func() {
			for i := caller; i < count && errors[caller] == nil; i += maxCallers {
				errors[caller] = attempt(func() { work(i) })
			}
		})
	}
	all.Wait()
	for _, err := range errors {
		check(err)
	}
}

func encode(message proto.Message) []byte { return must(proto.Marshal(message)) }

func decode[M proto.Message](bytes []byte, message M) M {
	check(proto.Unmarshal(bytes, message))
	return message
}
