package wire

// Scan checks a body as [Decode] does, without decoding it.
func Scan(key, version int16, body []byte) error {
	_, err := scan(key, version, body)
	return err
}
