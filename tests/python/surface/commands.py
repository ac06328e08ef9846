"""Lists a program's commands, flags and arguments. The help gives their values, and the completions add hidden ones."""

import re
import subprocess

from servers import ENVIRONMENT

# This command of 0.1.0 was started only by `brigade bench` itself.
INTERNAL = "bench-bare"


def run(program, *arguments):
    return subprocess.run([program, *arguments], capture_output=True, text=True, env=ENVIRONMENT, check=True).stdout


def list_facts(program):
    yield from describe(program, [], run(program, "completions", "bash"))


def list_completions(script, words):
    """Returns the words that the completion script offers after a command."""
    separator = "__subcmd__" if "__subcmd__" in script else "__"
    label = separator.join(["brigade", *words]).replace("-", separator)
    found = re.search(rf'^\s+{label}\)\n\s+opts="([^"]*)"', script, re.MULTILINE)
    return found[1].split() if found else []


def describe(program, words, script):
    name = " ".join(["brigade", *words])
    text = run(program, *words, "--help")
    completions = list_completions(script, words)
    yield f"command {name}"
    yield from (f"flag {name} {word}" for word in completions if word.startswith("-") and word not in ("-h", "--help"))
    for flag in [
        word for word in completions if word.startswith("--") and not re.search(rf"^ +(-., )?{word}\b", text, re.M)
    ]:
        # A hidden flag that needs a value makes this command fail. So does one that only the completions know.
        tried = subprocess.run([program, *words, flag, "--help"], capture_output=True, text=True, env=ENVIRONMENT)
        if f"unexpected argument '{flag}'" not in tried.stderr:
            yield f"flag {name} {flag} takes {'a value' if tried.returncode else 'no value'}"
    yield from describe_usage(name, re.search(r"Usage: (.*)", text)[1])
    for entry in re.split(r"\n(?= {2,6}[-<\[])", text)[1:]:
        yield from describe_argument(name, entry.strip())
    listed = "".join(re.findall(r"^Commands.*:\n((?: .*\n)+)", text, re.MULTILINE))
    if listed:
        subcommands = {*re.findall(r"^  (\S+)", listed, re.MULTILINE), *filter(str.islower, completions)}
        for subcommand in sorted(word for word in subcommands - {"help", INTERNAL} if word[0] != "-"):
            yield from describe(program, [*words, subcommand], script)


def describe_usage(name, usage):
    """Positional arguments are numbered, because their names are only documentation."""
    required_flags = re.findall(r"(?<= )--[\w-]+", usage)
    yield from (f"required flag {name} {flag} in command {name}" for flag in required_flags)
    without_flags = re.sub(r"<--[^ ]+( <\w+>[^ ]*)*|--[\w-]+ <[^>]+>(\.\.\.)?|\[OPTIONS\]|[<\[]COMMAND[>\]]", "", usage)
    for number, (bracket, dots) in enumerate(re.findall(r"([<\[])[^>\]]+[>\]](\.\.\.)?", without_flags), 1):
        yield f"argument {name} #{number}"
        if dots:
            yield f"argument {name} #{number} repeats"
        if bracket == "<":
            yield f"required argument {name} #{number} in command {name}"


def describe_argument(name, entry):
    head = re.match(r"(?:(-\w), )?(--[\w-]+)?(?:\.\.\.)?( ?\[?=?[<\[][^>\]]+[>\]])?", entry)
    short, flag, value = head.groups()
    if flag in ("--help", "--version"):
        return
    if flag:
        yield from (f"flag {name} {spelling}" for spelling in (short, flag) if spelling)
        yield f"flag {name} {flag} takes {'a value' if value else 'no value'}"
    inline = re.search(r"\[possible\s+values:\s+([^\]]*)\]", entry)
    values = re.split(r",\s+", inline[1]) if inline else re.findall(r"^\s+- ([\w.-]+)(?::|$)", entry, re.MULTILINE)
    yield from (f"value {name} {flag or 'argument'} {word}" for word in values)
