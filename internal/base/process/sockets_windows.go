package process

import (
	"encoding/binary"
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	getTCPTable    = windows.NewLazySystemDLL("iphlpapi.dll").NewProc("GetExtendedTcpTable")
	isProcessInJob = windows.NewLazySystemDLL("kernel32.dll").NewProc("IsProcessInJob")
)

// tcpTable has the size of a row, and the offsets of its fields.
type tcpTable struct {
	addressFamily              uintptr
	rowBytes, port, state, pid int
}

// tcpTables describe MIB_TCPROW_OWNER_PID and MIB_TCP6ROW_OWNER_PID.
var tcpTables = []tcpTable{
	{addressFamily: windows.AF_INET, rowBytes: 24, port: 8, state: 0, pid: 20},
	{addressFamily: windows.AF_INET6, rowBytes: 56, port: 20, state: 48, pid: 52},
}

// rows returns the sockets of all processes.
func (t tcpTable) rows() ([]byte, error) {
	const withOwners = 5 // TCP_TABLE_OWNER_PID_ALL
	for size := uint32(64 << 10); ; {
		table := make([]byte, size)
		code, _, _ := getTCPTable.Call(uintptr(unsafe.Pointer(&table[0])), uintptr(unsafe.Pointer(&size)), 0, t.addressFamily, withOwners, 0)
		switch windows.Errno(code) {
		case windows.ERROR_SUCCESS:
			count := int(binary.LittleEndian.Uint32(table))
			return table[4 : 4+count*t.rowBytes], nil
		case windows.ERROR_NOT_SUPPORTED: // IPv6 may be turned off
			return nil, nil
		case windows.ERROR_INSUFFICIENT_BUFFER: // size has been raised
		default:
			return nil, fmt.Errorf("the system does not list its TCP connections: %w", windows.Errno(code))
		}
	}
}

func (p *Instance) sockets() (sockets []tcpSocket) {
	const listening = 2 // MIB_TCP_STATE_LISTEN
	for _, t := range tcpTables {
		rows, err := t.rows()
		p.noteBlind(err)
		for row := range slices.Chunk(rows, t.rowBytes) {
			if p.family.has(binary.LittleEndian.Uint32(row[t.pid:])) {
				sockets = append(sockets, tcpSocket{
					port:    int(binary.BigEndian.Uint16(row[t.port:])),
					listens: binary.LittleEndian.Uint32(row[t.state:]) == listening,
				})
			}
		}
	}
	return sockets
}

// has reports whether a process is in the job.
func (f *family) has(pid uint32) bool {
	process, err := windows.OpenProcess(windows.PROCESS_QUERY_INFORMATION, false, pid)
	if err != nil {
		return false
	}
	defer windows.CloseHandle(process) //nolint:errcheck // it is open
	f.mu.Lock()
	defer f.mu.Unlock()
	var isInJob int32
	if f.job != 0 {
		_, _, _ = isProcessInJob.Call(uintptr(process), uintptr(f.job), uintptr(unsafe.Pointer(&isInJob))) // both handles are valid
	}
	return isInJob != 0
}
