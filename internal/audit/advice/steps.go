package advice

// These steps have names because a producer test knows more than the brokers do, and adds or drops them.
var (
	// ReturnErrors is for a send that has had no error, although it has failed.
	ReturnErrors = Do("If your code ignores or only logs the result of a send, wait for that result, and return its error.")
	// AwaitRetry is for a request that was not sent again.
	AwaitRetry = Do("If the producer ended before its next retry, wait for the send's result first.")
	// OnePartition is for a library that repeats whole calls.
	OnePartition = Do("If a call of send has records for several partitions, make one call for each partition.")
	// GiveKeys replaces OnePartition if the library chooses the partitions.
	GiveKeys = Do("Give each record a key, because the client can otherwise choose another partition for each retry.")
	// UniqueIDs is for a test that chooses its ids itself.
	UniqueIDs = Do("If those records are intended, pass an id that only one of them contains.")
	// EndWithFlush is for code that may have a flush already. [Remedy.In] adds how the library flushes.
	EndWithFlush = Do("Make sure that your code does not end without a flush.")
)

// SendSmaller is the step against MESSAGE_TOO_LARGE. A producer test drops it if it has caused that error itself.
const SendSmaller = "Send smaller records and batches, or raise max.message.bytes."

// FindResult says where a library has the result of a send. It is empty for an unknown library.
func FindResult(library string) Remedy {
	where := Libraries[library].result
	return Do("The result comes from " + where + ".").If(where != "")
}

// RetryHandshakes is empty unless a library gives up if a connection ends before its first response.
func RetryHandshakes(library string) Remedy { return Do(Libraries[library].handshakes) }
