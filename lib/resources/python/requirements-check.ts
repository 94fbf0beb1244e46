import { requirementSyntax } from './requirement-syntax.ts';

/**
 * A program for the Python of a virtual environment. Its arguments are a requirements file, or an empty string, and
 * further requirements. It uses no network. It prints:
 * - `unmet NAME INSTALLED WANTED` for each requirement or dependency that pip would install, with `-` for no version;
 * - `unchecked SHA256` for each line that names a URL or a path, which has no version to compare;
 * - `unreadable` if a requirements file is missing.
 */
export const requirementsCheck: string = String.raw`${requirementSyntax}
import hashlib
from importlib import metadata

wanted, constraints, seen = [], [], set()

def add(line, target):
    requirement = parse_requirement(re.sub(r"\s--[a-z].*", "", line))
    if requirement is None or requirement.url or line.endswith((".whl", ".zip", ".tar.gz")):
        print("unchecked", hashlib.sha256(line.encode()).hexdigest())
    elif applies(requirement, [""]):
        target.append(requirement)

def read(path, target, above=()):
    try:
        with open(path, "rb") as file:
            data = file.read()
    except OSError:
        return print("unreadable")
    text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace")
    for line in re.sub(r"\\\r?\n", "", re.sub(r"(?m)(^|[ \t])#.*", "", text)).splitlines():
        line = line.strip()
        included = re.match(r"(?:-([rc])|--([rc])(?:equirement|onstraint)=?)\s*(?!.*://)(.+)", line)
        if included:
            other = os.path.realpath(os.path.join(os.path.dirname(path), included[3].strip("\"'")))
            if other not in above:
                read(other, constraints if "c" in included.group(1, 2) else target, (*above, other))
        elif re.match(r"[^-]|-[erc]|--(editable|requirement|constraint)", line):
            add(line, target)

def applies(requirement, extras):
    return requirement.marker is None or any(evaluate(requirement.marker, extra) for extra in extras)

def check(requirement):
    name = requirement.name
    specifiers = requirement.specifiers.union(*(other.specifiers for other in constraints if other.name == name))
    key = (name, specifiers, requirement.extras)
    if key in seen:
        return
    seen.add(key)
    found = installed.get(name)
    if found is None or not all(satisfies(found.version, specifier) for specifier in specifiers):
        return print("unmet", name, found.version if found else "-", ",".join(sorted(specifiers)))
    for dependency in map(parse_requirement, found.requires or []):
        if dependency is not None and applies(dependency, ["", *requirement.extras]):
            check(dependency)

installed = {}
for distribution in metadata.distributions():
    installed.setdefault(normalize(distribution.metadata.get("Name", "")), distribution)
if sys.argv[1]:
    read(sys.argv[1], wanted)
for line in sys.argv[2:]:
    add(line, wanted)
for requirement in wanted:
    check(requirement)
`;
