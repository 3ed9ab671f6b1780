#!/usr/bin/env bash
# Writes the stores of this directory with the keytool of Java 17, and in java.txt the certificates that Java serves from each.
# The keys are for tests only.
set -euo pipefail
cd "$(dirname "$0")"
rm -f ./*.p12 ./*.jks

# tool STORE ARGUMENT...
tool() { keytool -J-XX:TieredStopAtLevel=1 -noprompt -storepass example -keystore "$@"; }
# key STORE ALIAS ALGORITHM ARGUMENT...
key() { tool "$1" -genkeypair -validity 36500 -alias "$2" -dname "CN=$2" -keyalg "${@:3}"; }
# copy FROM TO ARGUMENT...
copy() { tool "$2" -importkeystore -srckeystore "$1" -srcstorepass example "${@:3}"; }

key with-authority-keys.p12 root EC -ext bc:c
key with-authority-keys.p12 signer EC -ext bc:c -signer root
key with-authority-keys.p12 localhost EC -ext san=dns:localhost,ip:127.0.0.1 -signer signer

tool with-authority-keys.p12 -exportcert -alias root | tool no-key.p12 -importcert -alias root
cp no-key.p12 authority-first.p12
copy with-authority-keys.p12 authority-first.p12 -srcalias localhost

# Java chooses neither the first key of the file, nor the first of the alphabet.
cp no-key.p12 two-keys.p12
key two-keys.p12 client RSA
key two-keys.p12 server RSA
copy two-keys.p12 two-keys.jks -deststoretype JKS
copy two-keys.p12 java-8.p12 -J-Dkeystore.pkcs12.legacy
copy authority-first.p12 no-mac.p12 -J-Dkeystore.pkcs12.macAlgorithm=NONE -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE
cp two-keys.p12 rsa-and-ec.p12
key rsa-and-ec.p12 curve EC

key dsa.p12 old DSA
copy dsa.p12 dsa.jks -deststoretype JKS
cp dsa.p12 mixed.p12
tool mixed.p12 -genseckey -alias secret -keyalg AES -keysize 128
key mixed.p12 edwards Ed25519
key ed448.p12 broker Ed448
key pss.p12 broker RSASSA-PSS
key short.p12 broker RSA -keysize 512

# Under the type JKS, keytool also opens PKCS12, and lets a key have a password of its own.
cp no-key.p12 key-password.p12
key key-password.p12 broker EC -storetype JKS -keypass another

copy authority-first.p12 other-hashes.p12 -J-Dkeystore.pkcs12.keyProtectionAlgorithm=PBEWithHmacSHA384AndAES_256 \
	-J-Dkeystore.pkcs12.certProtectionAlgorithm=PBEWithHmacSHA224AndAES_128
copy authority-first.p12 rc4.p12 -J-Dkeystore.pkcs12.certProtectionAlgorithm=PBEWithSHA1AndRC4_128

# Go cannot read a certificate with a negative serial number, which some old authorities have.
openssl req -x509 -newkey ed25519 -nodes -keyout /dev/null -subj /CN=old -set_serial -5 | tool old-authority.p12 -importcert -alias old
copy authority-first.p12 old-authority.p12

# Another certificate of the same key comes first, as a trusted one.
tool authority-first.p12 -certreq -alias localhost | tool with-authority-keys.p12 -gencert -alias root -dname CN=earlier |
	tool renewed.p12 -importcert -alias earlier
copy authority-first.p12 renewed.p12 -srcalias localhost

java Served.java ./*.p12 ./*.jks > java.txt
