name: searches

# These targets search with many seeds, and take too long for a pull request.
on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    strategy:
      fail-fast: false
      matrix:
        target: [swarm, swarm-bugs, chaos, damage, lives, starved, verdicts, books, books-bugs, durability, fuzz]
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/languages
      - run: make ${{ matrix.target }}
