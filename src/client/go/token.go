package quorder

import (
	"slices"
	"time"
)

// This file lets calls outlast the replacement of the token in a file. A connection keeps the token
// with which it was opened.

const (
	// An old connection stays open this long for its pending answers. Closing it at once would put
	// its writes in doubt.
	drainTime = 100 * time.Millisecond
	// `command > file` empties the file before the command writes the token.
	emptyPause    = 100 * time.Millisecond
	emptyReadsMax = 20
)

// A reading is the token at one time.
type reading struct {
	token string
	at    time.Time
}

func (r reading) replaces(old reading) bool {
	return r.at.After(old.at) && r.token != old.token
}

func (cl *cluster) readToken() (reading, error) {
	at := time.Now()
	token, err := cl.config.token()
	return reading{token, at}, err
}

// useToken stops sending calls on connections with an older token. Their watchers close them.
func (cl *cluster) useToken(r reading) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if r.at.After(cl.newToken.at) {
		cl.newToken = r
	}
}

// isDrained reports whether c has a replaced token, and must now be closed.
func (cl *cluster) isDrained(c *conn, now time.Time) bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.newToken.replaces(c.token) && now.Sub(cl.newToken.at) >= drainTime
}

func (p part) isUnauthorized() bool {
	return p.refusal != nil && p.refusal.Code == ErrUnauthorized
}

// judgeToken reads the token file again if c has answered unauthorized, and may replace the verdict
// v. refusal is the error of the whole copy, or nil.
func (k *call) judgeToken(c *conn, refusal *nodeError, v verdict) verdict {
	cl := k.client.cluster
	denied := slices.ContainsFunc(k.parts, part.isUnauthorized)
	if refusal != nil {
		denied = refusal.Code == ErrUnauthorized
	}
	if !denied || cl.config.TokenFile == "" || k.hasNewToken {
		return v
	}
	switch r, err := cl.readToken(); {
	case err != nil || r.token == "":
		if k.emptyReads < emptyReadsMax && time.Until(k.deadline) > 2*emptyPause {
			k.emptyReads++
			return awaitToken
		}
	case r.token != c.token.token:
		k.hasNewToken = true
		cl.useToken(r)
		return again
	}
	return v
}
