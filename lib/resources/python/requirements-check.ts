/**
 * A program for the Python of a virtual environment. Its arguments are a requirements file, or an empty string, and
 * further requirements. It uses the environment's own pip to read versions and markers, and no network. It prints:
 * - `unmet NAME INSTALLED WANTED` for each requirement or dependency that pip would install, with `-` for no version;
 * - `unchecked SHA256` for each line that names a URL or a path, which has no version to compare;
 * - `unreadable` if a requirements file is missing.
 */
export const requirementsCheck: string = String.raw`
import hashlib, os, re, sys
from importlib import metadata
from pip._vendor.packaging.requirements import InvalidRequirement, Requirement
from pip._vendor.packaging.utils import canonicalize_name
from pip._vendor.packaging.version import InvalidVersion

wanted, constraints, seen = [], [], set()

def add(line, target):
    try:
        requirement = Requirement(re.sub(r"\s--[a-z].*", "", line))
    except InvalidRequirement:
        requirement = None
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
    return requirement.marker is None or any(requirement.marker.evaluate({"extra": extra}) for extra in extras)

def check(requirement):
    name = canonicalize_name(requirement.name)
    specifier = requirement.specifier
    for constraint in constraints:
        if canonicalize_name(constraint.name) == name:
            specifier &= constraint.specifier
    key = (name, str(specifier), frozenset(requirement.extras))
    if key in seen:
        return
    seen.add(key)
    found = installed.get(name)
    if found is None or not has_version(found, specifier):
        return print("unmet", name, found.version if found else "-", specifier)
    for text in found.requires or []:
        try:
            dependency = Requirement(text)
        except InvalidRequirement:
            continue
        if applies(dependency, ["", *requirement.extras]):
            check(dependency)

def has_version(distribution, specifier):
    try:
        return not len(specifier) or specifier.contains(distribution.version, prereleases=True)
    except InvalidVersion:
        return False

installed = {}
for distribution in metadata.distributions():
    installed.setdefault(canonicalize_name(distribution.metadata.get("Name", "")), distribution)
if sys.argv[1]:
    read(sys.argv[1], wanted)
for line in sys.argv[2:]:
    add(line, wanted)
for requirement in wanted:
    check(requirement)
`;
