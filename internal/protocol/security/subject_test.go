package security_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

// TestPrincipalsAreJavas has what X500Principal.getName of Java 17 returns for encoded subjects.
func TestPrincipalsAreJavas(t *testing.T) {
	t.Parallel()
	for want, subject := range map[string]string{
		`CN=shop`: "300f310d300b0603550403130473686f70",
		`CN=shop,OU=sales,O=Acme\, Inc.,L=Köln,ST=NRW,C=DE`:                         "305f310b3009060355040613024445310c300a060355040813034e5257310e300c06035504070c054bc3b66c6e31133011060355040a130a41636d652c20496e632e310e300c060355040b130573616c6573310d300b0603550403130473686f70",
		`UID=alice,DC=example,DC=com`:                                               "304531133011060a0992268993f22c6401191603636f6d31173015060a0992268993f22c64011916076578616d706c6531153013060a0992268993f22c6401011305616c696365",
		`1.2.840.113549.1.9.1=#160d61406578616d706c652e636f6d,2.5.4.5=#130137,CN=a`: "3036310a30080603550403130161310a30080603550405130137311c301a06092a864886f70d010901160d61406578616d706c652e636f6d",
		`OU=x+CN=a\=b\#c`: "301a31183008060355040b130178300c06035504030c05613d622363",
		`CN=\ a b\ `:      "3010310e300c060355040313052061206220",
	} {
		raw, err := hex.DecodeString(subject)
		if err != nil {
			t.Fatal(err)
		}
		if got := security.TLSClient(tls.ConnectionState{PeerCertificates: []*x509.Certificate{{RawSubject: raw}}}).Principal; got != "User:"+want {
			t.Errorf("got %s, want User:%s", got, want)
		}
	}
}
