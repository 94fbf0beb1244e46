import { readRequirements } from './requirements.ts';

/** A program that runs pip, and writes the receipts. It exits with pip's code. */
export const requirementsInstall: string = String.raw`${readRequirements}
def run_pip(*arguments):
    code = subprocess.call([*PIP, *arguments])
    if code != 0:
        sys.exit(code if code > 0 else 128 - code)

def write_receipt(path, rows):
    with open(path + ".new", "w") as file:
        file.writelines(row + "\n" for row in sorted(rows))
    os.replace(path + ".new", path)

def needs_force(line, installed):
    """pip keeps a package whose version is the same, unless it is editable or comes from a directory."""
    if line.is_constraint:
        return normalize(re.match(r"[\w.-]*", line.text)[0]) in installed
    return line.kind == "named" or not (is_editable(line) or os.path.isdir(path_of(line)))

before = list_installed()
lines = read_lines() or []
sources = Sources(lines, before)
if sources.changed and os.path.exists(sources_receipt):
    # If this fails halfway, a return to the previous line must install that again.
    write_receipt(sources_receipt, sources.unchanged_rows | sources.recorded_packages)
run_pip(*request["packages"], *(["--requirement", request["requirements"]] if "requirements" in request else []))

forced = [line.text for line in sources.changed if needs_force(line, before)]
if forced and before.keys() - {"pip", "setuptools"}:
    with temporary_file([line.text for line in lines if line.kind == "option"] + forced) as file:
        run_pip("--force-reinstall", "--no-deps", "--requirement", file.name)

after = list_installed()
sources = Sources(lines, after)
if "requirements" in request or sources.rows:
    write_receipt(sources_receipt, {*sources.rows, *package_rows(sources.packages)})
write_receipt(inputs_receipt, {inputs_row(lines), *package_rows(after)})
`;
