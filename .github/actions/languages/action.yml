name: languages
description: Installs Go, and the languages of the clients that are tested. The tests fetch the clients themselves.

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: 1.27.x
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: "25"
    - name: Let the runner's Maven fetch Maven 3.10
      shell: bash
      run: |
        cd "$RUNNER_TEMP"
        mvn --quiet --batch-mode dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        echo "$PWD"/apache-maven-*/bin >>"$GITHUB_PATH"
    - uses: actions/setup-python@v7
      with:
        python-version: | # The last one is the default.
          3.11
          3.14
          3.15
    - uses: actions/setup-node@v7
      with:
        node-version: "26"
        package-manager-cache: false
