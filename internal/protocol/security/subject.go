package security

import (
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"
)

// attribute is a part of a certificate's subject, such as its common name.
type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// attributeSET is a relative distinguished name. Package asn1 reads it as a set because of its name.
type attributeSET []attribute

// keywords are the attributes that have a name in RFC 2253.
var keywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// distinguishedName writes a subject as Java does (X500Principal.getName), so that the ACLs of a
// real cluster apply. Go knows other keywords, and escapes other characters.
func distinguishedName(raw []byte) string {
	var subject []attributeSET
	_, _ = asn1.Unmarshal(raw, &subject) // x509 has parsed it
	var names []string
	for _, set := range slices.Backward(subject) {
		var parts []string
		for _, a := range set {
			parts = append(parts, a.String())
		}
		names = append(names, strings.Join(parts, "+"))
	}
	return strings.Join(names, ",")
}

func (a attribute) String() string {
	keyword, known := keywords[a.Type.String()]
	if !known {
		keyword = a.Type.String()
	}
	var text string
	if _, err := asn1.Unmarshal(a.Value.FullBytes, &text); err != nil || !known {
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return keyword + "=" + escapeValue(text)
}

// escapeValue escapes special characters, and blanks at both ends.
func escapeValue(text string) string {
	first, end := len(text)-len(strings.TrimLeft(text, " \r")), len(strings.TrimRight(text, " \r"))
	var b strings.Builder
	for i, r := range text {
		if strings.ContainsRune(`,=+<>#;"\`, r) || i < first || i >= end {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
