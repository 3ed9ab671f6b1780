# golangci-lint v2; run it with `make lint`, which builds the pinned version.
version: "2"

linters:
  default: none
  enable:
    - cyclop
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - funlen
    - gochecknoinits
    - godot
    - govet
    - misspell
    - nilerr
    - nolintlint
    - revive
    - staticcheck
    - unparam
    - unused
  settings:
    cyclop:
      max-complexity: 15
    funlen:
      lines: 70
      statements: -1
      ignore-comments: true
    exhaustive:
      default-signifies-exhaustive: true
    nolintlint:
      require-explanation: true
      require-specific: true
    forbidigo:
      forbid:
        - pattern: ^time\.Sleep$
          msg: use notify.Sleep, which ends with its context, or say in a nolint comment why this sleep need not
        - pattern: ^fmt\.Print(|f|ln)$
          msg: log with log/slog; a command writes to the writer it was given
    revive:
      rules:
        - name: exported
          arguments: [disableStutteringCheck]
        - name: package-comments
        - name: file-length-limit
          arguments: [{max: 500}]
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: increment-decrement
        - name: indent-error-flow
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-declaration
    # These rules are about libraries, and about the module integration. imports_test.go has the order of our own packages.
    depguard:
      rules:
        everywhere:
          files: ["!$test"]
          deny:
            - {pkg: log$, desc: log with log/slog}
            - {pkg: testing, desc: only tests import testing}
        log:
          files: ["**/log/*.go", "!$test"]
          deny:
            - {pkg: github.com/hashicorp/raft, desc: log knows nothing of raft}
            - {pkg: net, desc: log knows nothing of networks}
        replication:
          files: ["**/replication/**", "!$test"]
          deny:
            - {pkg: github.com/twmb/franz-go/pkg/kmsg, desc: replication knows nothing of Kafka requests}
        election:
          files: ["**/election/*.go", "!$test"]
          deny:
            - {pkg: github.com/twmb/franz-go/pkg/kmsg, desc: election knows nothing of Kafka requests}
        users:
          files: ["!**/log/**", "!**/boltfile/**", "!**/replication/**", "!**/election/**", "!**/integration/**", "!$test"]
          deny:
            - {pkg: go.etcd.io/bbolt, desc: only log uses bbolt}
            - {pkg: github.com/hashicorp/raft, desc: only replication and election use raft}
        integration:
          files: ["**/integration/**"]
          deny:
            - {pkg: github.com/minikafka/minikafka/log, desc: "other people's clients see the cluster and the wire only"}
            - {pkg: github.com/minikafka/minikafka/replication, desc: "other people's clients see the cluster and the wire only"}
            - {pkg: github.com/minikafka/minikafka/election, desc: "other people's clients see the cluster and the wire only"}
  exclusions:
    generated: strict
    # Not checking the error of a deferred Close or Remove is fine.
    presets: [std-error-handling]
    rules:
      # Tables of cases are data, and a scenario reads best in one piece.
      - path: _test\.go
        linters: [funlen, cyclop]
      # Tests sleep to let virtual time pass, or because a duration is what they test.
      - path: _test\.go|internal/testkit/|integration/
        linters: [forbidigo]
        text: time\.Sleep

formatters:
  enable: [gofumpt, gci]
  settings:
    gci:
      sections:
        - standard
        - default
        - prefix(github.com/minikafka/minikafka)

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
