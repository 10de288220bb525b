"""Tries each mutant against the tests that reach it, the cheapest test first."""
import argparse
import collections
import linecache
import pathlib
import random
import re
import signal
import subprocess
import sys

# Logs, counters, invariants and the compiler's own functions are not mutated.
IGNORED_KIND = re.compile(r':skip-(Debug|Info|Warn|Error|MarkRecovery|ReportHeld|reserve|operator\+\+)(#\d+)?$')
IGNORED_LINE = re.compile(r'GRAPEVINE_INVARIANT|metrics_?(\(\))?(\.|->)|= default;|^(struct|class) ')
# A test hangs if it needs so many times its usual CPU time, and so many seconds more.
HANG_FACTOR, HANG_SECONDS = 5, 0.2

Test = collections.namedtuple('Test', 'cpu name reached')


def place_of(mutant):
    file, line, column = mutant.split(':')[:3]
    return file, int(line), int(column)


def source_of(mutant, mark=''):
    """Returns the mutant's line, with the mark before the operator, call or value that it changes."""
    file, line, column = place_of(mutant)
    text = linecache.getline(file, line)
    return (text[:column - 1] + mark + text[column - 1:]).strip()


def changed_lines(diff):
    for part in re.split(r'^\+\+\+ ', diff, flags=re.M)[1:]:
        file = part.partition('\n')[0]
        for first, count in re.findall(r'^@@ \S+ \+(\d+),?(\d*)', part, re.M):
            yield from ((file, int(first) + i) for i in range(int(count or 1)))


class Program:
    """Talks to server.cc, which knows a mutant by its index in `mutants`."""

    def __init__(self, path):
        self.process = subprocess.Popen([path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.mutants, self.tests = self.read(), self.read()

    def read(self):
        line = self.process.stdout.readline()
        if not line:
            sys.exit(f'error: the test program has ended with status {self.process.wait()}')
        return line.rstrip('\n').split('\t')[:-1]

    def run(self, test, cpu_limit, mutants=()):
        print(test, cpu_limit, *mutants, file=self.process.stdin, flush=True)
        status, cpu, *reached = self.read()
        return int(status), float(cpu), set(map(int, reached))


def choose(names, options):
    chosen = [i for i, name in enumerate(names) if re.search(options.mutants, name)
              and not IGNORED_KIND.search(name) and not IGNORED_LINE.search(source_of(name))]
    if options.diff:
        lines = set(changed_lines(options.diff.read_text(errors='replace')))
        chosen = [i for i in chosen if place_of(names[i])[:2] in lines]
    if options.again:
        left = set(re.findall(r'^\w+\t([^\t]+)', sys.stdin.read(), re.M))
        chosen = [i for i in chosen if names[i] in left]
    random.shuffle(chosen)
    return chosen[:options.sample]


def usable_tests(program, options):
    for name in filter(re.compile(options.tests).search, program.tests):
        status, cpu, reached = program.run(name, options.slowest)
        if status:
            reason = 'is too slow' if status == signal.SIGPROF else 'FAILS without mutants'
            print(f'{name} {reason}, and is left out', file=sys.stderr)
        else:
            yield Test(cpu, name, reached)


def found_by(program, test, group):
    """Runs the mutants together, and halves a group that fails. Returns those that fail the test alone."""
    status, _, reached = program.run(test.name, HANG_FACTOR * test.cpu + HANG_SECONDS, group)
    if not status:
        hidden = sorted(set(group) - reached)  # Another mutant has cut off their code.
        return found_by(program, test, hidden) if 0 < len(hidden) < len(group) else set()
    if len(group) == 1:
        return set(group)
    return found_by(program, test, group[::2]) | found_by(program, test, group[1::2])


def report(names, chosen, alive, tests):
    for mutant in sorted(alive, key=lambda i: place_of(names[i])):
        verdict = 'survived' if any(mutant in test.reached for test in tests) else 'unreached'
        print(verdict, names[mutant], source_of(names[mutant], '»'), sep='\t', flush=True)
    tried, missed = (collections.Counter(names[i].split('/')[2] for i in group) for group in (chosen, alive))
    for library, count in sorted(tried.items()):
        found = count - missed[library]
        print(f'{library}: the tests found {found} of {count} mutants ({found / count:.0%})', file=sys.stderr)


def main():
    parser = argparse.ArgumentParser(prog='scripts/mutants.sh', usage=argparse.SUPPRESS)
    parser.add_argument('program', help=argparse.SUPPRESS)
    parser.add_argument('--diff', type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument('--mutants', default='', help='a regular expression for FILE:LINE:COLUMN:KIND')
    parser.add_argument('--tests', default='', help='a regular expression for SUITE.NAME')
    parser.add_argument('--again', action='store_true', help='try only the mutants listed on standard input')
    parser.add_argument('--sample', type=int, help='try this many mutants, at random')
    parser.add_argument('--seed', type=int, default=1, help='the seed of the sample and of the groups (1)')
    parser.add_argument('--group', type=int, default=32, help='the most mutants in one run (32); 1 is exact')
    parser.add_argument('--slowest', type=float, default=2, help='leave out tests that need more CPU seconds (2)')
    options = parser.parse_args()
    if options.group < 1:
        parser.error('--group must be at least 1')
    random.seed(options.seed)

    program = Program(options.program)
    chosen = choose(program.mutants, options)
    if not chosen:
        sys.exit('error: these lines have no mutant; name other files, or check --mutants')
    tests = sorted(usable_tests(program, options))
    if not tests:
        sys.exit('error: no test is left; check --tests and --slowest')
    print(f'== trying {len(chosen)} mutants with {len(tests)} tests', file=sys.stderr)
    alive = set(chosen)
    for test in tests:
        waiting = sorted(alive & test.reached)
        random.shuffle(waiting)
        for first in range(0, len(waiting), options.group):
            alive -= found_by(program, test, waiting[first:first + options.group])
    program.process.communicate()
    report(program.mutants, chosen, alive, tests)


if __name__ == '__main__':
    main()
