name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go test -timeout 20m ./...
        env:
          MINIKAFKA_SEED: 1
          MINIKAFKA_SEEDS: 1

  stages:
    strategy:
      fail-fast: false
      matrix:
        stages: [lint, build tidy api lint-workflows, unit, race, clients, packages, conformance examples commands]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/languages
      - run: .ci/run ${{ matrix.stages }}

  image:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
          cache-dependency-path: integration/go.sum
      - run: go test -v ./image -docker
        working-directory: integration
