package main

import (
	"encoding/json"
	"errors"
	"os"
	"sync"
)

// savedResults keeps the reference's results, by program and row. Without a path it keeps them only in memory.
type savedResults struct {
	path    string
	lock    sync.Mutex
	results map[string]*result
}

func loadResults(path string) *savedResults {
	saved := &savedResults{path: path, results: map[string]*result{}}
	if text, err := os.ReadFile(path); !errors.Is(err, os.ErrNotExist) {
		check(err)
		require(json.Unmarshal(text, &saved.results) == nil, "%s is no file of --saved; name another", path)
	}
	return saved
}

func (s *savedResults) find(key string) *result {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.results[key]
}

func (s *savedResults) add(key string, figures result) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.results[key] = &figures
	if s.path != "" {
		check(os.WriteFile(s.path+".new", must(json.MarshalIndent(s.results, "", " ")), 0o644))
		check(os.Rename(s.path+".new", s.path))
	}
}
