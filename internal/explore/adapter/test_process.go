package adapter

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/internal/explore/places"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/cluster"
)

// Test says how to start a Go test again.
type Test struct {
	Name, Topic string
	// Args run only that test, in the directory Dir.
	Args []string
	Dir  string
}

// TestProcess is the process in which a Go test makes the calls of one run. Unlike other adapters, it outlives the code's
// close, so that it can run the test's cleanups and write its coverage.
type TestProcess struct {
	*Producer
	cluster cluster.Cluster
	to      workload.Listener
	// lifetime ends with kill.
	lifetime context.Context
	kill     context.CancelFunc

	// These follow the messages of the child.
	hasArrived, hasEnded, isLeaving, hasFailed atomic.Bool
	places                                     chan []string
	testLog                                    process.Tail
}

// NewTestProcess returns a process that has yet to be opened. The caller must call [TestProcess.Finish].
func NewTestProcess(t Test, c cluster.Cluster) *TestProcess {
	assigned, _ := json.Marshal(assignment{Test: t.Name, Topic: t.Topic, ClusterID: c.ID(), Addrs: c.Addrs()}) // It has only strings.
	env := append(os.Environ(), assignmentEnv+"="+string(assigned), "KAFKA_BOOTSTRAP_SERVERS="+c.Bootstrap(), "GOTRACEBACK=single")
	p := &TestProcess{Producer: NewProducer(t.Args, env), cluster: c, places: make(chan []string, 1)}
	p.command.Dir = t.Dir
	p.lifetime, p.kill = context.WithCancel(context.Background())
	return p
}

// Open implements [workload.Code].
func (p *TestProcess) Open(_ context.Context, to workload.Listener) error {
	p.to = to
	return p.start(p.lifetime, to, p.takeLine, p.explain)
}

// progressOfTest matches the lines that -test.v adds to the output.
var progressOfTest = regexp.MustCompile(`^(=== (RUN|PAUSE|CONT|NAME) |--- (PASS|SKIP): )`)

// takeLine takes a line of standard output.
func (p *TestProcess) takeLine(line string) {
	m, isMessage := parseMessage(line)
	if !isMessage {
		if !progressOfTest.MatchString(line) {
			p.addToLog(line)
		}
		return
	}
	switch m.Verb {
	case verbArrived:
		p.hasArrived.Store(true)
	case verbStarted:
		p.to.Started()
	case verbResult:
		p.to.Result(m.Text, errorOf(m))
	case verbRefused:
		p.to.Ended(judge.Undecided("%s", m.Text))
	case verbCertificate, verbToken:
		p.respond(m)
	case verbPlaces:
		p.places <- m.Places // It is asked for once.
	case verbEnded:
		p.hasEnded.Store(true)
		p.to.Ended(cmp.Or(workload.CutOff(p.cluster), errorOf(m)))
	case verbLeaving:
		p.isLeaving.Store(true)
	case verbLogged:
		_, _ = fmt.Fprintln(&p.testLog, m.Text) // A Tail takes all.
	case verbFailed:
		p.hasFailed.Store(true)
	case verbClose: // Only the parent sends it.
	}
}

func errorOf(m message) error {
	switch {
	case m.Crash != nil:
		return m.Crash
	case m.Error != "":
		return errors.New(m.Error)
	}
	return nil
}

func (p *TestProcess) respond(request message) {
	response := message{Verb: request.Verb}
	var err error
	if request.Verb == verbCertificate {
		response.Certificate, err = issueCertificate(p.cluster, request.Text)
	} else {
		response.Text, err = p.cluster.OAuthToken(request.Text, request.Lifetime)
	}
	if err != nil {
		response.Error = err.Error()
	}
	<-p.opened
	response.writeTo(p.In)
}

// goCrash matches what the runtime prints when it ends a process, perhaps behind an unfinished line. That includes the line
// with the signal that has caused a panic.
var goCrash = regexp.MustCompile(`(?m)^(?:[^\t\n].*?)??((?:panic|fatal error|SIG[A-Z]+): .*)(?:\n\[signal .*)?`)

// explain returns the error for the end of the process. That only counts if the child has not reported an end before.
func (p *TestProcess) explain(e exit) error {
	if !p.hasArrived.Load() {
		return advice.Add(
			judge.Undecided("the process of a run exited with %d before its test called TestProducer%s", e.code, report.Quote(e.log)),
			"With Processes, each run repeats TestMain and the test up to that call.",
			"If your code connects there, move that into the function that you pass to TestProducer, because some runs begin without brokers.",
			"If TestMain or the test uses a fixed port or file, give each process its own.",
			"If the test's name varies, give it a fixed one.")
	}
	const codeOfPanic = 2
	isFromRuntime := e.code == codeOfPanic && strings.Contains(e.log, "\ngoroutine ")
	if all := goCrash.FindAllStringSubmatchIndex(e.log, -1); isFromRuntime && all != nil {
		last := all[len(all)-1]
		return &workload.Crash{Message: e.log[last[2]:last[3]], Stack: places.OfCrash(e.log[last[3]:])}
	}
	return e.explain("the process")
}

// Close asks the code to close, and waits for the end of the process. The listener hears of the code's own end before that.
func (p *TestProcess) Close() error {
	message{Verb: verbClose}.writeTo(p.In)
	<-p.ended
	return p.err
}

// Places implements [workload.Process].
func (p *TestProcess) Places() []string {
	if !p.hasArrived.Load() || !p.isOpen() {
		return p.Producer.Places()
	}
	go message{Verb: verbPlaces}.writeTo(p.In) // It blocks if the process is frozen.
	select {
	case lines := <-p.places:
		return lines
	case <-p.ended:
	case <-time.After(stacksLimit):
	}
	return nil
}

// TestResult says how the test has ended in the process of a run.
type TestResult struct {
	// Log is the end of what the test has logged there.
	Log string
	// HasFailed is also set if the process has crashed too late for a finding.
	HasFailed bool
	// HangsInCleanup is set if the process had to be killed after its run.
	HangsInCleanup bool
}

// Finish lets the test end, and kills what is left of its process after grace.
func (p *TestProcess) Finish(grace time.Duration) TestResult {
	defer p.kill() // Open may still be under way.
	if !p.isOpen() {
		return TestResult{}
	}
	defer time.AfterFunc(grace, p.kill).Stop()
	_ = p.In.Close() // It is closed already if the process has ended.
	<-p.ended
	_, isCrash := errors.AsType[*workload.Crash](p.err)
	// Before the test leaves, only the code can exit, and a fault may explain that.
	endsBadly := isCrash || (p.err != nil && p.isLeaving.Load())
	isKilled := p.lifetime.Err() != nil
	return TestResult{
		Log:            strings.TrimSpace(p.testLog.String()),
		HasFailed:      p.hasFailed.Load() || (endsBadly && p.hasEnded.Load() && !isKilled),
		HangsInCleanup: isKilled && p.isLeaving.Load(),
	}
}
