package adapter

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"

	"github.com/minikafka/minikafka/server/cluster"
)

// certificate carries the result of ClientTLS to another process. Its fields are in DER.
type certificate struct{ Client, Key, Authority []byte }

func issueCertificate(c cluster.Cluster, name string) (certificate, error) {
	config, err := c.ClientTLS(name)
	if err != nil {
		return certificate{}, err
	}
	own := config.Certificates[0]
	client, err := x509.ParseCertificate(own.Certificate[0])
	if err != nil {
		return certificate{}, err
	}
	chains, err := client.Verify(x509.VerifyOptions{Roots: config.RootCAs}) // A pool has no other way to show its certificates.
	if err != nil {
		return certificate{}, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	return certificate{Client: client.Raw, Key: key, Authority: chains[0][1].Raw}, err
}

func (c certificate) config() (*tls.Config, error) {
	client, wrongClient := x509.ParseCertificate(c.Client)
	key, wrongKey := x509.ParsePKCS8PrivateKey(c.Key)
	authority, wrongAuthority := x509.ParseCertificate(c.Authority)
	if err := cmp.Or(wrongClient, wrongKey, wrongAuthority); err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(authority)
	own := tls.Certificate{Certificate: [][]byte{c.Client}, PrivateKey: key, Leaf: client}
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}, MinVersion: tls.VersionTLS12}, nil
}
