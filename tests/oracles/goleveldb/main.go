// This program opens a database as Fabric does, with the same release of goleveldb (../README.md).
package main

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

const (
	keys       = 1000
	valueBytes = 50000
	// A batch of so many values is larger than the write buffer, and bypasses the log.
	largeBatch = 100
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func write(db *leveldb.DB, batches int) {
	random := rand.New(rand.NewSource(int64(batches)))
	key := func() []byte { return []byte(strconv.Itoa(random.Intn(keys))) }
	value := make([]byte, valueBytes)
	for i := 0; i < batches; i++ {
		batch, values := new(leveldb.Batch), 1
		if i == batches/2 {
			values = largeBatch
		}
		for ; values > 0; values-- {
			random.Read(value[:valueBytes/2])
			batch.Put(key(), value)
		}
		batch.Delete(key())
		check(db.Write(batch, nil))
	}
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: goleveldb_oracle FOLDER BATCHES")
	}
	batches, err := strconv.Atoi(os.Args[2])
	check(err)
	files, _ := os.ReadDir(os.Args[1])
	db, err := leveldb.OpenFile(os.Args[1], &opt.Options{ErrorIfMissing: len(files) > 0})
	check(err)
	write(db, batches)
	out := bufio.NewWriter(os.Stdout)
	entries := db.NewIterator(nil, nil)
	for entries.Next() {
		// A lookup chooses its tables in another way than a scan.
		value, err := db.Get(entries.Key(), nil)
		check(err)
		fmt.Fprintf(out, "x%x %x\n", entries.Key(), sha256.Sum256(value))
	}
	check(entries.Error())
	check(out.Flush())
}
