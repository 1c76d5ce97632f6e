# shellcheck shell=bash
# How long the first test of a JVM waits for the cluster of tallyring-test: fresh JVMs, one after the
# other, with the class path that a user's tests have.
#
#   benchmarks/run test-cluster [STARTS] [OPTION...]
#
#   STARTS   how many JVMs; 5 otherwise
#   OPTION   of each JVM, such as -XX:TieredStopAtLevel=1
starts=${1:-5}
work=$(mktemp -d "${TMPDIR:-/tmp}/tallyring-start.XXXXXX")
trap 'rm -rf "$work"' EXIT

cd "$root"
mvn -B -ntp -q package dependency:build-classpath -pl integrations/testing -am -DskipTests \
  -DincludeScope=runtime -Dmdep.outputFile=target/runtime.classpath >&2
jar=$(ls integrations/testing/target/tallyring-test-*.jar | grep -v sources)
classpath=$work:$jar:$(cat integrations/testing/target/runtime.classpath)
javac -d "$work" -cp "$classpath" benchmarks/scripts/StartTime.java
for ((i = 0; i < starts; i++)); do
  java "${@:2}" -cp "$classpath" org.tallyring.test.StartTime 2>/dev/null
done
