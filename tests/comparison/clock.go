package main

import "time"

// Only this file reads the time or lets it pass.

const pollInterval = 250 * time.Millisecond

type clock struct{ start time.Time }

func newClock() clock { return clock{time.Now()} }

func (c clock) now() time.Duration { return time.Since(c.start) }

// pause is for a time that is part of what is tested, such as the duration of a fault.
func pause(duration time.Duration) { <-time.After(duration) }

// poll waits until a condition holds, and returns false if the limit passes first.
func poll(limit time.Duration, holds func() bool) bool {
	for waited := newClock(); !holds(); pause(pollInterval) {
		if waited.now() > limit {
			return false
		}
	}
	return true
}
