package socket

import (
	"encoding/binary"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// fionread is FIONREAD, which asks how many bytes a socket has received.
const fionread = unix.SIOCINQ

// acknowledge sends TCP's delayed acknowledgement now, for which a client with Nagle's algorithm holds back what it has written.
func acknowledge(c net.Conn) {
	control(c, func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_QUICKACK, 1) }) // or it is not TCP
}

// socketID, diagRequest and diagResponse are inet_diag_sockid, inet_diag_req_v2 and the beginning of inet_diag_msg. See sock_diag(7).
type (
	socketID struct {
		Port, RemotePort [2]byte
		IP, RemoteIP     [16]byte
		Interface        uint32
		Cookie           int64 // -1 matches any socket
	}
	diagRequest struct {
		Header           unix.NlMsghdr
		Family, Protocol uint8
		_                [6]byte
		ID               socketID
	}
	diagResponse struct {
		Header                     unix.NlMsghdr
		Family, State, _, _        uint8
		ID                         socketID
		_, ReceiveQueue, SendQueue uint32
	}
)

// queueOfPeer asks the kernel how many bytes the other end of a connection has yet to deliver.
// The kernel knows that only for a client on this machine, and in this network namespace.
func queueOfPeer(c net.Conn) (bytes int64, isKnown bool) {
	client, hasClient := c.RemoteAddr().(*net.TCPAddr)
	server, hasServer := c.LocalAddr().(*net.TCPAddr)
	if !hasClient || !hasServer {
		return 0, false
	}
	// A lookup for IPv6 also finds sockets of IPv4, by their mapped addresses.
	q := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, ID: socketID{Cookie: -1}}
	q.Header = unix.NlMsghdr{Len: uint32(binary.Size(q)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	binary.BigEndian.PutUint16(q.ID.Port[:], uint16(client.Port))
	binary.BigEndian.PutUint16(q.ID.RemotePort[:], uint16(server.Port))
	copy(q.ID.IP[:], client.IP.To16())
	copy(q.ID.RemoteIP[:], server.IP.To16())
	resp, err := askKernel(&q)
	if err != nil || resp.Header.Type != unix.SOCK_DIAG_BY_FAMILY || resp.State == unix.BPF_TCP_LISTEN {
		return 0, false
	}
	return int64(resp.SendQueue), true
}

// askKernel does not wait, because the kernel responds during the write.
func askKernel(q *diagRequest) (resp diagResponse, err error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return resp, err
	}
	kernel := os.NewFile(uintptr(fd), "sock_diag")
	defer func() { _ = kernel.Close() }()
	if err := binary.Write(kernel, binary.NativeEndian, q); err != nil {
		return resp, err
	}
	message := make([]byte, binary.Size(resp))
	n, err := unix.Read(fd, message)
	if err != nil {
		return resp, err
	}
	_, err = binary.Decode(message[:n], binary.NativeEndian, &resp)
	return resp, err
}
