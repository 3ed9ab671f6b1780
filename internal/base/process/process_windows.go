package process

import (
	"errors"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	// special matches the characters that have a meaning for cmd.
	special       = regexp.MustCompile(`["%^&|<>()]`)
	lastSlashes   = regexp.MustCompile(`(\\*)$`)
	quotes        = regexp.MustCompile(`(\\*)"`)
	resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")
)

// command prepares a suspended process: it must start no other before it is in a job.
func command(c Command) *exec.Cmd {
	attributes := &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_SUSPENDED}
	args := c.Args
	if c.Line != "" {
		// cmd has its own rules for quotes. With /S it removes the outer ones, and leaves the rest alone.
		args = []string{"cmd"}
		attributes.CmdLine = `cmd /S /C "` + c.Line + `"`
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.SysProcAttr = attributes
	return cmd
}

// Quote returns a word as cmd must get it.
func Quote(word string) string {
	// The program reads \" as a quote, and halves the backslashes before any quote.
	quoted := `"` + lastSlashes.ReplaceAllString(quotes.ReplaceAllString(word, `$1$1\"`), "$1$1") + `"`
	if !strings.ContainsAny(word, `"%`) {
		return quoted
	}
	// cmd knows no \", and replaces %NAME% even between quotes.
	return special.ReplaceAllString(quoted, "^$0")
}

// family is a job with the command and all that it starts.
type family struct {
	mu  sync.Mutex
	job windows.Handle // 0 if there is none
}

// StartGuarded starts a command. On Windows it can outlive this process.
func StartGuarded(cmd *exec.Cmd) (dismiss func(), err error) { return func() {}, cmd.Start() }

// startGuarded starts the command, puts it into a job that Windows kills if this process dies, and lets it run.
func (p *Instance) startGuarded() (dismiss func(), err error) {
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	return p.runInJob(windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE), nil
}

// letRun is like the end of startGuarded, but the processes outlive their job.
func (p *Instance) letRun() (dismiss func()) { return p.runInJob(0) }

func (p *Instance) runInJob(limitFlags uint32) (dismiss func()) {
	const rights = windows.PROCESS_SET_QUOTA | windows.PROCESS_TERMINATE | windows.PROCESS_SUSPEND_RESUME
	process, err := windows.OpenProcess(rights, false, uint32(p.cmd.Process.Pid))
	if err != nil {
		_ = p.cmd.Process.Kill() // it would stay suspended
		return func() {}
	}
	defer windows.CloseHandle(process) //nolint:errcheck // it is open
	p.family.job = newJob(process, limitFlags)
	if p.family.job == 0 {
		p.noteBlind(errors.New("the system does not allow a job object: run explore outside your sandbox"))
	}
	_, _, _ = resumeProcess.Call(uintptr(process)) // it fails if the process was killed
	return func() {
		p.family.mu.Lock()
		defer p.family.mu.Unlock()
		_ = windows.CloseHandle(p.family.job) // there may be none
		p.family.job = 0
	}
}

// newJob returns a job with one process, or 0.
func newJob(process windows.Handle, limitFlags uint32) windows.Handle {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = limitFlags
	var pinned runtime.Pinner // the address is passed as a number
	pinned.Pin(&limits)
	defer pinned.Unpin()
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil || windows.AssignProcessToJobObject(job, process) != nil {
		_ = windows.CloseHandle(job)
		return 0
	}
	return job
}

// accounting is JOBOBJECT_BASIC_ACCOUNTING_INFORMATION.
type accounting struct {
	user, kernel int64     // in units of 100 ns
	_            [2]int64  // the same for the current period
	_            [2]uint32 // page faults, and all processes so far
	active       uint32
	_            uint32
}

// account returns the counts of the job, or zeros if there is none.
func (f *family) account() (counts accounting) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var pinned runtime.Pinner // the address is passed as a number
	pinned.Pin(&counts)
	defer pinned.Unpin()
	if f.job != 0 {
		_ = windows.QueryInformationJobObject(f.job, windows.JobObjectBasicAccountingInformation,
			uintptr(unsafe.Pointer(&counts)), uint32(unsafe.Sizeof(counts)), nil) // the handle is valid
	}
	return counts
}

// alive reports whether a process of the job is running.
func (p *Instance) alive() bool { return p.family.account().active > 0 }

// CPU returns the processor time that the processes have used.
func (p *Instance) CPU() time.Duration {
	counts := p.family.account()
	return time.Duration(counts.user+counts.kernel) * 100 * time.Nanosecond
}

// signal kills, as Windows has no SIGTERM. The exit code is that of a signal on Unix.
func (p *Instance) signal(s syscall.Signal) {
	p.family.mu.Lock()
	defer p.family.mu.Unlock()
	if windows.TerminateJobObject(p.family.job, 128+uint32(s)) != nil {
		_ = p.cmd.Process.Kill() // it has no job, or has ended
	}
}

// terminate ends all processes at once.
func (p *Instance) terminate(map[int]bool) { p.signal(syscall.SIGTERM) }

// Freeze does nothing, as Windows has no SIGSTOP.
func (p *Instance) Freeze() {}

// Thaw does nothing either.
func (p *Instance) Thaw() {}

// StacksEnv makes Python print its stacks when it crashes.
const StacksEnv = "PYTHONFAULTHANDLER=1"

// AskForStacks does nothing, as Windows has no signal for that.
func (p *Instance) AskForStacks() {}
