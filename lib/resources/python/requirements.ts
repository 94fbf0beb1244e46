/**
 * The start of the programs in requirements-check.ts and requirements-install.ts, for the Python of a virtual environment.
 * It sorts the lines of the requirements into three kinds, and leaves their meaning to pip:
 * - `named`: a package from an index, of which pip can tell without a network whether it is installed;
 * - `option`: a setting for the index;
 * - `source`: everything else, above all URLs and paths. A receipt records which of them were installed.
 *
 * The argument is a `Request` in JSON.
 */
export const readRequirements: string = String.raw`
import collections, hashlib, json, os, re, shlex, subprocess, sys, tempfile
from importlib import metadata
from urllib.parse import unquote

request = json.loads(sys.argv[1])
variables = request["variables"]
sources_receipt, inputs_receipt = (os.path.abspath(request[key]) for key in ("sourcesReceipt", "inputsReceipt"))
PIP = [sys.executable, "-I", "-m", "pip", "install"]
NAME = r"[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?"
NAMED = r"(?!\S*\.(?:whl|zip|tar|t?[gbx]z2?)\b)(%s)\s*(?:\[[^]]*\])?\s*([<>=!~(][^;@/]*)?(;.*)?" % NAME
OPTION = r"-[if]|--(?:(?:extra-)?index-url|no-index|find-links|(?:no|only|prefer)-binary|require-hashes|pre|trusted-host|use-feature)\b"
Line = collections.namedtuple("Line", "kind text is_constraint name specifier marker", defaults=("", "", ""))

def normalize(name):
    return re.sub(r"[-_.]+", "-", name).lower()

def sha256(text):
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()

def without_options(text):
    return re.sub(r"\s--[a-z].*", "", text)

def classify(text, is_constraint=False):
    named = re.fullmatch(NAMED, without_options(text).strip())
    if named is None:
        return Line("option" if re.match(OPTION, text) else "source", text, is_constraint)
    return Line("named", text, is_constraint, normalize(named[1]), re.sub(r"[\s()]", "", named[2] or ""), named[3])

def read(path, is_constraint, above=()):
    if "://" in path:
        yield Line("source", ("-c " if is_constraint else "-r ") + path, is_constraint)
        return
    with open(path, "rb") as file:
        data = file.read()
    text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace")
    text = re.sub(r"(?m)^[ \t]*#.*", "", "\n".join(text.splitlines())).replace("\\\n", "")
    for line in re.sub(r"[ \t]#.*", "", text).splitlines():
        line = re.sub(r"\$\{([A-Z0-9_]+)\}", lambda match: variables.get(match[1]) or match[0], line.strip())
        included = re.fullmatch(r"(?:-([rc])|--([rc])(?:equirement|onstraint)[=\s])\s*([^$]+)", line)
        if included:
            other = shlex.split(included[3])[0]
            other = other if "://" in other else os.path.join(os.path.dirname(path), other)
            if os.path.realpath(other) not in above:
                yield from read(other, "c" in included.group(1, 2), (*above, os.path.realpath(other)))
        elif line:
            yield classify(line, is_constraint)

def read_lines():
    """Enters pip's working directory. Returns None if that or a file is missing."""
    try:
        os.chdir(request["cwd"])
        lines = [classify(text) for text in request["packages"]]
        lines += read(request["requirements"], False) if "requirements" in request else []
        return lines + [line for path in variables.get("PIP_CONSTRAINT", "").split() for line in read(path, True)]
    except (OSError, ValueError):
        return None

def is_editable(line):
    return line.text.startswith(("-e", "--editable"))

def path_of(line):
    location = re.sub(r"^(?:-e|--editable=?|%s\s*(?:\[[^]]*\])?\s*@)\s*" % NAME, "", without_options(line.text))
    return re.sub(r"^file:(?://)?|(?:\[[^]]*\])?\s*(?:[;#].*)?$", "", location).strip("\"'")

def local_files(line):
    """Yields the archive of a source, or the files that describe its project and, unless it is editable, its modules."""
    path = path_of(line)
    described = (os.path.join(path, name) for name in ("pyproject.toml", "setup.cfg", "setup.py"))
    yield from (path, *described)
    for root, folders, names in [] if is_editable(line) else os.walk(path):
        is_other = lambda name: name in ("build", "node_modules") or os.path.exists(os.path.join(root, name, "pyvenv.cfg"))
        folders[:] = sorted(name for name in folders if name.isidentifier() and not is_other(name))
        yield from (os.path.join(root, name) for name in sorted(names) if name.endswith(".py"))

def source_row(line):
    files = [(os.path.abspath(path), os.stat(path)) for path in local_files(line) if os.path.isfile(path)]
    return "unchecked " + sha256(line.text + "".join(f"\n{path} {stat.st_size} {stat.st_mtime_ns}" for path, stat in files))

def inputs_row(lines):
    return "inputs " + sha256(json.dumps([[line[:3] for line in lines], variables]))

def list_installed():
    found = {}
    for distribution in metadata.distributions():
        fields = distribution.metadata
        if fields and fields.get("Name"):
            found.setdefault(normalize(fields["Name"]), (fields.get("Version"), distribution))
    return found

def package_rows(installed):
    return {f"package {name} {version}" for name, (version, _) in installed.items()}

def read_receipt(path):
    if not os.path.exists(path):
        return set()
    with open(path) as file:
        return set(file.read().splitlines())

def temporary_file(texts):
    file = tempfile.NamedTemporaryFile("w", encoding="utf-8-sig", suffix=".txt")
    print(*texts, sep="\n", file=file, flush=True)
    return file

def origin_of(distribution):
    """Returns the last part of the URL or path from which pip installed a package (PEP 610), or an empty string."""
    url = json.loads(distribution.read_text("direct_url.json") or "{}").get("url", "")
    return unquote(url.rstrip("/").rpartition("/")[2])

def may_provide(line, origin):
    is_opaque = "$" in line.text or line.text.startswith(("-r", "--requirement"))
    is_local = os.path.exists(path_of(line))
    return is_opaque or origin in (os.path.abspath(path_of(line)) if is_local else unquote(line.text))

class Sources:
    """Compares the source lines with their receipt, which also lists the packages that came from them."""

    def __init__(self, lines, installed):
        recorded = read_receipt(sources_receipt)
        sources = [line for line in lines if line.kind == "source"]
        self.rows = [source_row(line) for line in sources]
        self.recorded_packages = {row for row in recorded if row.startswith("package ")}
        self.unchanged_rows = recorded.intersection(self.rows)
        self.has_dropped = bool(recorded - self.recorded_packages - self.unchanged_rows)
        origins = {name: origin_of(found) for name, (_, found) in installed.items()}
        self.packages = {name: installed[name] for name, origin in origins.items()
            if origin and any(may_provide(line, origin) for line in sources)}
        self.changed = [line for line, row in zip(sources, self.rows) if row not in recorded]
        # These packages came from a source, and are now to come from the index.
        former = {row.split()[1] for row in self.recorded_packages} - self.packages.keys()
        self.changed += [line for line in lines if line.name in former and origins.get(line.name) and not line.is_constraint]
`;

/** What the programs get as their argument. */
export interface Request {
  readonly packages: readonly string[];
  readonly requirements: string | undefined;
  readonly cwd: string;
  /** The option `env` without its secrets, which a probe does not get. */
  readonly variables: Readonly<Record<string, string>>;
  /** Names a file in the environment with the source lines that are installed, and the packages from them. */
  readonly sourcesReceipt: string;
  /** Names a file in the environment with a digest of all lines, and the packages that pip left for them. */
  readonly inputsReceipt: string;
}
