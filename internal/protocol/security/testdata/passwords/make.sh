#!/usr/bin/env bash
# Writes the stores of this directory with OpenSSL 3 and the keytool of Java 17. The keys are for tests only.
set -euo pipefail
cd "$(dirname "$0")"
rm -f ./*.pem ./*.jks
export LC_ALL=C.UTF-8

key=$(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256)
certificate=$(openssl req -x509 -key <(echo "$key") -subj /CN=broker -days 36500)

# pem NAME ARGUMENT...
pem() {
	openssl pkcs8 -topk8 -provider legacy -provider default -passout pass:sécret -out "$1.pem" "${@:2}" <<<"$key"
	echo "$certificate" >>"$1.pem"
}
pem sha1-3des -v1 PBE-SHA1-3DES
pem sha1-rc2 -v1 PBE-SHA1-RC2-128
pem md5-des -v1 PBE-MD5-DES
pem pbes2-3des -v2 des3
pem pbes2-sha384 -v2 aes256 -v2prf hmacWithSHA384
pem scrypt -scrypt -scrypt_N 16

# jks NAME PASSWORD
jks() { keytool -genkeypair -keyalg EC -validity 36500 -dname CN=broker -storetype JKS -keystore "$1.jks" -storepass "$2" -keypass "$2"; }
jks latin-1 sécret
jks unicode klíč-🔑
