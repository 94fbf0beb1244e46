import { readRequirements } from './requirements.ts';

/**
 * A program that finds out whether pip has work to do. It uses no network, and does not even start pip while the
 * requirements and the packages are as the last installation left them. It prints:
 * - `unmet NAME INSTALLED WANTED` for each requirement that pip would install, with `-` for no version;
 * - `undecided` if only an installation can tell.
 */
export const requirementsCheck: string = String.raw`${readRequirements}
def report(line):
    print("unmet", line.name, installed.get(line.name, "-")[0], line.specifier)

def is_plainly_unmet(line):
    """pip stops at the first unmet requirement, so this saves a start of pip for each of the usual ones."""
    if line.is_constraint or line.marker:
        return False
    if line.name not in installed:
        return True
    versions = [re.fullmatch(r"==((?:0|[1-9]\d*)(?:\.(?:0|[1-9]\d*))*?)(?:\.0)*", text)
        for text in (line.specifier, f"=={installed[line.name][0]}")]
    return all(versions) and versions[0][1] != versions[1][1]

def run_pip_offline(lines):
    """Without an index, links and its configuration, pip has nothing to install. It succeeds if nothing is missing."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("PIP_") or name == "PIP_NO_DEPS"}
    texts = lambda is_constraint: [without_options(line.text) for line in lines if line.is_constraint == is_constraint]
    with temporary_file(texts(False)) as wanted, temporary_file(texts(True)) as limits:
        options = ["--no-index", "--no-cache-dir", "--disable-pip-version-check", "-r", wanted.name, "-c", limits.name]
        return subprocess.run([PIP[0], "-B", *PIP[1:], *options], env={**env, "PIP_CONFIG_FILE": os.devnull},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")

def ask_pip(lines):
    if all(line.is_constraint for line in lines):
        return
    # pip would download a dependency that is given by its URL.
    if any(re.match(r"[^;]*@", text) for _, found in installed.values() for text in found.requires or []):
        return print("undecided")
    result = run_pip_offline(lines)
    if result.returncode == 0:
        return
    named = re.search(r"(?:No matching distribution found for|The user requested \(constraint\)) (.+)", result.stdout)
    unmet = classify(named[1] if named else "")
    if unmet.kind != "named":
        return print("undecided")
    report(unmet)
    others = [line for line in lines if line.name != unmet.name]
    if len(others) < len(lines):
        ask_pip(others)

def check(lines):
    sources = Sources(lines, installed)
    present = package_rows(installed)
    named = [line for line in lines if line.kind == "named"]
    unmet = list(filter(is_plainly_unmet, named))
    for line in unmet:
        report(line)
    if sources.changed or not (sources.has_dropped or sources.recorded_packages <= present):
        print("undecided")
    if read_receipt(inputs_receipt) - present != {inputs_row(lines)}:
        from_sources = [classify(name) for name in sources.packages]
        ask_pip([line for line in named + from_sources if line.name not in {each.name for each in unmet}])

installed = list_installed()
lines = read_lines()
print("undecided") if lines is None else check(lines)
`;
