// Python source that reads requirements with the standard library alone. A virtual environment has no `packaging`: pip's
// copy is private, and pip's commands that compare versions need an index or pip 22.2, which Ubuntu 22.04 and RHEL 9 lack.

/** Defines `satisfies(version, specifier)`, which follows PEP 440 and accepts pre-releases, as pip does for an installed one. */
const versions: string = String.raw`
VERSION = (r"v?(?:(\d+)!)?(\d+(?:\.\d+)*)(?:[-_.]?(alpha|a|beta|b|preview|pre|c|rc)[-_.]?(\d*))?"
    r"(-\d+|[-_.]?(?:post|rev|r)[-_.]?\d*)?([-_.]?dev[-_.]?\d*)?(?:\+([a-z0-9]+(?:[-_.][a-z0-9]+)*))?")
Version = collections.namedtuple("Version", "release base order is_pre is_post local")

def parse_version(text):
    """Returns None for an invalid version. The epoch is the first number of its release."""
    match = re.fullmatch(VERSION, text.strip().lower())
    if match is None:
        return None
    epoch, numbers, phase, number, post, dev, local = match.groups()
    digits = lambda part, default: int(re.sub(r"\D", "", part) or 0) if part else default
    release = [int(epoch or 0), *map(int, numbers.split("."))]
    base = list(release)
    while base and base[-1] == 0:
        base.pop()
    # The order is: 1.dev0, 1a0, 1b0, 1rc0, 1.
    pre = ({"a": 1, "b": 2}.get(phase[0], 3), digits(number, 0)) if phase else (0 if dev and not post else 4, 0)
    order = (base, pre, digits(post, -1), digits(dev, float("inf")))
    local = local and [int(part) if part.isdigit() else part for part in re.split("[-_.]", local)]
    return Version(release, base, order, bool(phase or dev), bool(post), local)

def parse_specifier(text):
    """Returns the operator and the version, or None. The operator of a prefix such as ==1.* ends in a star."""
    match = re.fullmatch(r"(===|[=!~<>]=|[<>])\s*([^\s;)]+)", text.strip())
    if match is None or match[1] == "===":
        return match and match.groups()
    operator, version = match.groups()
    if operator in ("==", "!=") and re.fullmatch(r"v?(\d+!)?(\d+\.)+\*", version):
        return operator + "*", parse_version(version[:-2])
    version = parse_version(version)
    if version is None or (version.local and operator not in ("==", "!=")):
        return None
    return None if operator == "~=" and len(version.release) < 3 else (operator, version)

def satisfies(text, specifier):
    operator, wanted = parse_specifier(specifier)
    if operator == "===":
        return text.lower() == wanted.lower()
    have = parse_version(text)
    if have is None:
        return False
    starts_with = lambda prefix: (have.release + [0] * len(prefix))[:len(prefix)] == prefix
    is_equal = have.order == wanted.order and wanted.local in (None, have.local)
    same_base = have.base == wanted.base
    return {
        "==": is_equal,
        "!=": not is_equal,
        "==*": starts_with(wanted.release),
        "!=*": not starts_with(wanted.release),
        "~=": have.order >= wanted.order and starts_with(wanted.release[:-1]),
        "<=": have.order <= wanted.order,
        ">=": have.order >= wanted.order,
        "<": have.order < wanted.order and not (same_base and have.is_pre and not wanted.is_pre),
        ">": have.order > wanted.order and not (same_base and (have.local or have.is_post and not wanted.is_post)),
    }[operator]
`;

/** Defines `evaluate(marker, extra)` for the environment markers of PEP 508. It raises ValueError for an invalid one. */
const markers: string = String.raw`
implementation = sys.implementation.version
VARIABLES = {
    "os_name": os.name,
    "sys_platform": sys.platform,
    "platform_machine": platform.machine(),
    "platform_release": platform.release(),
    "platform_system": platform.system(),
    "platform_version": platform.version(),
    "platform_python_implementation": platform.python_implementation(),
    "python_implementation": platform.python_implementation(),
    "python_version": "%d.%d" % sys.version_info[:2],
    "python_full_version": platform.python_version().rstrip("+"),
    "implementation_name": sys.implementation.name,
    "implementation_version": "%d.%d.%d" % implementation[:3]
        + ("" if implementation.releaselevel == "final" else implementation.releaselevel[0] + str(implementation.serial)),
}

def normalize(name):
    return re.sub(r"[-_.]+", "-", name).lower()

def compare(left, operator, right):
    """Compares versions if both sides are versions, and otherwise text."""
    if parse_specifier(operator + right) and (operator == "===" or parse_version(left)):
        return satisfies(left, operator + right)
    return {"in": left in right, "not in": left not in right, "==": left == right, "!=": left != right,
        "<": left < right, "<=": left <= right, ">": left > right, ">=": left >= right}[operator]

def evaluate(marker, extra):
    tokens = [*re.findall(r"""'[^']*'|"[^"]*"|not\s+in\b|[\w.]+|[<>=!~]+|\S""", marker), "end"]

    def accept(token):
        return tokens[0] == token and tokens.pop(0)

    def value(token):
        is_quoted = len(token) > 1 and token[0] in "'\""
        return token[1:-1] if is_quoted else {**VARIABLES, "extra": extra}[token.replace(".", "_")]

    def term():
        if accept("("):
            return alternatives(")")
        left, operator, right = (tokens.pop(0), tokens.pop(0), tokens.pop(0))
        convert = normalize if "extra" in (left, right) else str
        return compare(convert(value(left)), " ".join(operator.split()), convert(value(right)))

    def alternatives(end):
        groups = [[term()]]
        while not accept(end):
            if accept("or"):
                groups.append([])
            elif not accept("and"):
                raise ValueError(marker)
            groups[-1].append(term())
        return any(map(all, groups))

    try:
        return alternatives("end")
    except LookupError:
        raise ValueError(marker) from None
`;

/** Defines `parse_requirement(text)`, which returns None for text that is not a requirement of PEP 508. */
const requirements: string = String.raw`
REQUIREMENT = r"([A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?)\s*(?:\[([\w.,\s-]*)\]\s*)?(?:@\s*(\S+)\s*|\(([^;)]*)\)\s*|([^;]*))(?:;(.*))?"
Requirement = collections.namedtuple("Requirement", "name extras url specifiers marker")

def parse_requirement(text):
    match = re.fullmatch(REQUIREMENT, text.strip())
    if match is None:
        return None
    name, extras, url, enclosed, listed, marker = match.groups()
    specifiers = [part for part in (enclosed or listed or "").split(",") if part.strip()]
    if not all(map(parse_specifier, specifiers)):
        return None
    try:
        if marker is not None:
            evaluate(marker, "")
    except ValueError:
        return None
    extras = frozenset(re.findall(r"[\w.-]+", extras or ""))
    return Requirement(normalize(name), extras, url, frozenset("".join(part.split()) for part in specifiers), marker)
`;

export const requirementSyntax: string = `import collections, os, platform, re, sys
${versions}${markers}${requirements}`;
