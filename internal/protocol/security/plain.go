package security

import "strings"

// Plain checks passwords (PlainSaslServer). It returns the users' passwords by their names.
type Plain func(name string) (password string, known bool)

// Next checks the only token of PLAIN: an authorization id, which may be empty, the name and
// the password, with a zero byte between them.
func (p Plain) Next(token []byte) ([]byte, *Client, error) {
	parts := strings.SplitN(string(token), "\x00", 4)
	if len(parts) != 3 {
		return nil, nil, refusal("Invalid SASL/PLAIN response: expected 3 tokens, got %d", len(parts))
	}
	id, name, password := parts[0], parts[1], parts[2]
	want, known := p(name)
	switch {
	case name == "":
		return nil, nil, refusal("Authentication failed: username not specified")
	case password == "":
		return nil, nil, refusal("Authentication failed: password not specified")
	case !known || want != password:
		return nil, nil, refusal("Authentication failed: Invalid username or password")
	case id != "" && id != name:
		return nil, nil, refusal("Authentication failed: Client requested an authorization id that is different from username")
	}
	return []byte{}, new(User(name)), nil
}

// User is the client with a user's name.
func User(name string) Client { return Client{Principal: "User:" + name} }
