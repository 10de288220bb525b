#!/bin/sh
# Builds and starts chaincodes for `grapevine dev --check`, so that they can run under another clock and as if on another
# machine. It takes the place of the builder's `compile SOURCE OUTPUT`, and it is called as
# `check SOURCE OUTPUT ID ADDRESS MSPID NAME=VALUE...` to start a process. conditions.cc chooses these variables.
set -eu
exec 1>&2
output=$2

# Go asks the system without the C library, so time.Now and os.Hostname are compiled from changed copies. Without the
# variables the program behaves as usual, and the peers run it that way.
write_clock_overlay() {
  original=$1/src/time/time.go
  grep -q '^func Now() Time {$' "$original" || { echo "--check cannot shift the clock of the Go in '$1'"; return 1; }
  sed -e 's/^package time$/&; import checkSystem "syscall"/' -e 's/^func Now() Time {$/func systemNow() Time {/' \
    -e 's/^func \(Since\|Until\)(.*{$/& CheckNote("clock", "");/' "$original" >"$output/time.go.txt"
  cat >>"$output/time.go.txt" <<'GO'

func checkSeconds(variable string) int64 {
	text, _ := checkSystem.Getenv(variable)
	duration, _ := ParseDuration(text + "s")
	return int64(duration / Second)
}

var checkShift, checkStopped int64

func init() {
	checkShift, checkStopped = checkSeconds("GRAPEVINE_CHECK_SHIFT"), checkSeconds("GRAPEVINE_CHECK_STOPPED")
	if offset := checkSeconds("GRAPEVINE_CHECK_ZONE"); offset != 0 {
		Local = FixedZone("CHK", int(offset))
		Local.cacheZone = nil // Each use then reaches lookup.
	}
}

var CheckNote = func(kind, file string) {}

func Now() Time { CheckNote("clock", ""); return checkNow() }

func checkNow() Time {
	if checkStopped != 0 {
		return Unix(checkStopped, 0)
	}
	t := systemNow()
	t.addSec(checkShift)
	return t
}
GO
  overlay "$original" "$output/time.go.txt"
  change time/sleep.go 's/\bNow\(/checkNow(/' # Timers run on the scheduler's stack, where nothing may block.
  change os/sys.go 's/^func Hostname\(.*\{$/& if other := Getenv("GRAPEVINE_CHECK_HOST"); other != "" { return other, nil };/'
}

# change FILE SCRIPT: overlays a file of the standard library, if this version of Go has it, with what sed makes of it.
change() {
  copy=$output/$(echo "$1" | tr / -).txt
  [ ! -f "${goroot:?}/src/$1" ] || { sed -E "$2" "$goroot/src/$1" >"$copy" && overlay "$goroot/src/$1" "$copy"; }
}

# observe FILE FUNCTION KIND [NAME CONDITION]: lets the functions that match report their callers.
observe() {
  change "$1" "s/^package \w+$/&; import checkTime \"time\"/; \$s/\$/\nvar _ checkTime.Time/
    s/^func $2\(.*\{$/& if ${5:-true} { checkTime.CheckNote(\"$3\", ${4:-\"\"}) };/"
}

# Writes the lines that uses.h describes. Every shim imports the package flag, and gRPC does not.
write_uses_overlay() {
  GOFLAGS="$(go env GOFLAGS) -trimpath=false" && export GOFLAGS
  observe math/rand/rand.go globalRand random
  observe math/rand/v2/rand.go '\(.?runtimeSource\) Uint64' random
  for file in rand/rand rand/rand_unix internal/rand/rand; do observe "crypto/$file.go" '(\(r .?reader\) )?Read' random; done
  for file in ecdsa ed25519 rsa; do observe "crypto/$file/$file.go" GenerateKey key; done
  change time/zoneinfo.go 's/^func \(l .Location\) lookup\(.*\{$/& if checkStopped != 0 \&\& l == Local { CheckNote("hint", "zone") };/'
  # A loop over a map begins in one of these functions, depending on Go's version. A map begins with its length.
  for file in map map_swiss; do
    change "runtime/$file.go" 's/^func (mapiterinit|mapIterStart)\(t [^,]+, (\w+) \*.*\{$/& checkMap((*int)(unsafe.Pointer(\2)));/'
  done
  printf '%s\n' 'package runtime' 'var CheckMap func()' \
    'func checkMap(length *int) { if CheckMap != nil && length != nil && *length > 1 { CheckMap() } }' >"$output/map.go.txt"
  overlay "$1/src/runtime/grapevine_map.go" "$output/map.go.txt"
  observe net/dial.go '\(d .Dialer\) DialContext' connection
  observe net/http/roundtrip.go '\(t .Transport\) RoundTrip' connection
  observe os/file.go OpenFile file name 'flag == O_RDONLY'
  cat >"$output/uses.go.txt" <<'GO'
package flag

import ("fmt"; "os"; "runtime"; "strings"; "sync"; "time")

func init() {
	list, err := os.OpenFile(os.Getenv("GRAPEVINE_CHECK_USES"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0600)
	if err != nil {
		return
	}
	_, own, _, _ := runtime.Caller(0)
	standard := own[:strings.LastIndex(own, "flag/")]
	if os.Getenv("GRAPEVINE_CHECK_STOPPED") != "" {
		runtime.CheckMap = func() {
			// The standard library sorts where the order counts, except in the package maps.
			if _, file, _, _ := runtime.Caller(3); !strings.HasPrefix(file, standard) || file == standard+"maps/iter.go" {
				time.CheckNote("hint", "order")
			}
		}
	}
	var seen sync.Map
	time.CheckNote = func(kind, file string) {
		var stack [50]uintptr
		frames := runtime.CallersFrames(stack[:runtime.Callers(2, stack[:])])
		if _, isKnown := seen.LoadOrStore([2]interface{}{stack, file}, true); isKnown {
			return
		}
		line := kind + "\t" + file
		for frame, _ := frames.Next(); frame.PC != 0; frame, _ = frames.Next() {
			vendored := "/vendor/" + strings.Split(frame.Function, "/")[0] + "/"
			if name := frame.File; !strings.HasPrefix(name, standard) && !strings.Contains(name, "@v") &&
				!strings.Contains(name, vendored) && !strings.Contains(name, "/grapevine-shim-") {
				frame.Function = fmt.Sprint(name, ":", frame.Line)
			}
			line += "\t" + frame.Function
		}
		list.WriteString(line + "\n")
	}
}
GO
  overlay "$1/src/flag/grapevine_uses.go" "$output/uses.go.txt"
}

# A peer never learns of an event that a later one has replaced, so a changed copy of the shim reports it, and the traced access.
# Go could not complete a go.mod that has an overlay, so nothing is changed if `go list` fails.
write_shim_overlay() {
  found=$(go list -deps -f '{{if eq .Name "shim"}}{{with .Module}}{{if not .Replace}}{{.Path}} {{$.Dir}}{{end}}{{end}}{{end}}' ./... 2>/dev/null) || return 0
  found=$(printf '%s\n' "$found" | grep -m 1 '^github.com/hyperledger/fabric-chaincode-go') || return 0
  shim=${found#* }
  grep -qsF 'func (s *ChaincodeStub) SetEvent(name string, payload []byte) error {' "$shim/stub.go" || return 0
  sed -e 's/^package shim$/&; import (checkHash "crypto\/sha256"; checkHex "encoding\/hex"; checkOS "os"; checkTime "time")/' \
    -e 's|^func (s .ChaincodeStub) \(Put\)\?\(Del\)\?State(key .*{$|& checkAccess("/" + key);|' \
    -e 's|^func (s .ChaincodeStub) [GP][eu]tPrivateData(collection string, key .*{$|& checkAccess(collection + "/" + key);|' \
    -e 's/^[[:space:]]*s\.chaincodeEvent = /s.checkEvent(name, payload); &/' \
    "$shim/stub.go" >"$output/stub.go.txt"
  cat >>"$output/stub.go.txt" <<'GO'

func checkAccess(name string) {
	if hash := checkHash.Sum256([]byte(name)); checkHex.EncodeToString(hash[:]) == checkOS.Getenv("GRAPEVINE_CHECK_ACCESS") {
		checkTime.CheckNote("hint", "access")
	}
}

func (s *ChaincodeStub) checkEvent(name string, payload []byte) {
	checkAccess("event")
	old := s.chaincodeEvent
	if old != nil && checkOS.Getenv("GRAPEVINE_CHECK_SHIFT") != "" && (old.EventName != name || string(old.Payload) != string(payload)) {
		checkOS.Stderr.WriteString("\ngrapevine-check-event: " + s.TxID + " " + old.EventName + "\n")
	}
}
GO
  # Go refuses an overlay of a file in its module cache, so the module is reached by a link. All networks use the same
  # link, because the path is part of what Go's cache knows a package by.
  case $shim in "$(go env GOMODCACHE)"/*)
    link=$(go env GOCACHE)/grapevine-shim-$(printf %s "$shim" | cksum | cut -d ' ' -f 1)
    ln -sT "${shim%/shim}" "$link" 2>/dev/null || [ -d "$link" ] || return 0
    go mod edit -print "-replace=${found%% *}=$link" >"$output/go.mod.txt" 2>/dev/null || return 0
    overlay "$(go env GOMOD)" "$output/go.mod.txt"
    shim=$link/shim ;;
  esac
  overlay "$shim/stub.go" "$output/stub.go.txt"
}

# shellcheck disable=SC2034 # The builder reads it.
go_overlays='write_clock_overlay write_uses_overlay write_shim_overlay'

# The builder does its work here if the name of this script is `compile`; else it only defines its functions.
# shellcheck source=/dev/null
. "${0%/*}/run"
if [ "${0##*/}" = compile ]; then
  # The check inspects the package that `grapevine chaincode deploy` would make. Fabric builds no program and no service.
  [ ! -d "$1" ] || [ -f "$2/service-code" ] || "$(cat "${0%/*}/../program-path")" dev-pack "$1" "$2"
  exit
fi

prepare_node() {
  file=$(json_text "${0%/*}/../conditions.cjs")
  export NODE_OPTIONS="--require \"$file\" ${NODE_OPTIONS:-}"
  export npm_config_update_notifier=false # npm would find that it has not looked for updates for a year
}

# list_java_hints TOPIC PATTERN: Java's calls are not observed, so the lines of its source that match are listed.
list_java_hints() {
  grep -rsnE --include='*.java' --include='*.kt' "$2" "$source/src/main" | sort -t : -k 1,1 -s |
    sed -E "/:[0-9]+:\s*(import |\/[/*]|\*)/d; s/(\.(java|kt):[0-9]+):.*/\1/; s/^/hint\t$1\t/" >>"$GRAPEVINE_CHECK_USES"
}

# Java gets its locale as properties: with an LC_ALL that is not installed, it could not read the names of files.
prepare_java() {
  list_java_hints clock '\.now\(|currentTimeMillis\(|nanoTime\(|\b(Date|GregorianCalendar)\(\)|Calendar\.getInstance\('
  list_java_hints random 'randomUUID\(|Math\.random\(|Random(\(\)|\.current\(|\.getInstance)|\.gen(erateKey|KeyPair|salt)'
  list_java_hints zone 'systemDefault|TimeZone\.getDefault\(|SimpleDateFormat\(|Calendar\.getInstance\(\)|Local(Date)?(Time)?\.now\(\)'
  JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} ${locale:+-Duser.language=${locale%_*} -Duser.country=${locale#*_}}"
  export JAVA_TOOL_OPTIONS="$JAVA_TOOL_OPTIONS ${GRAPEVINE_CHECK_FOLDER:+\"-Djava.io.tmpdir=$GRAPEVINE_CHECK_FOLDER\"}"
  locale=
  for library in /usr/lib/*/faketime/libfaketimeMT.so.1 /usr/lib*/faketime/libfaketimeMT.so.1; do
    [ -f "$library" ] || continue
    export LD_PRELOAD="$library ${LD_PRELOAD:-}" FAKETIME="+$GRAPEVINE_CHECK_SHIFT" FAKETIME_DONT_FAKE_MONOTONIC=1 \
      FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1
    [ -z "${GRAPEVINE_CHECK_STOPPED:-}" ] || export FAKETIME_FMT=%s FAKETIME="$GRAPEVINE_CHECK_STOPPED"
    return
  done
  echo "grapevine-check: the date of Java is shifted only if libfaketime is installed"
}

source=$1
export CORE_CHAINCODE_ID_NAME="$3" CORE_PEER_ADDRESS="$4" CORE_PEER_LOCALMSPID="$5" CORE_PEER_TLS_ENABLED=false
shift 5
for assignment; do export "${assignment?}"; done
locale=${GRAPEVINE_CHECK_LOCALE:-}
case $(language "$source") in
  node) prepare_node ;;
  java) prepare_java ;;
  go) ;;
  *) echo "grapevine-check: the date of a finished program cannot be shifted" ;;
esac
[ -z "$locale" ] || export LANG="$locale.UTF-8" LC_ALL="$locale.UTF-8"
start "$source" "$output"
