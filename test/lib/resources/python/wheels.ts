import { sh } from '../../../../lib/script/sh.ts';
import { type Machine, machine } from '../machine.ts';

/** Writes wheels from `NAME VERSION [REQUIREMENT…]` arguments. Each has a module of its name with `version`. */
const buildWheels = `
import sys, zipfile
for spec in sys.argv[1:]:
    name, version, *requires = spec.split(" ")
    info = f"{name}-{version}.dist-info"
    files = {
        f"{name}/__init__.py": f"version = '{version}'\\n",
        f"{info}/METADATA": f"Metadata-Version: 2.1\\nName: {name}\\nVersion: {version}\\nProvides-Extra: fast\\n"
            + "".join(f"Requires-Dist: {text}\\n" for text in requires),
        f"{info}/WHEEL": "Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-any\\n",
    }
    files[f"{info}/RECORD"] = "".join(f"{path},,\\n" for path in [*files, f"{info}/RECORD"])
    with zipfile.ZipFile(f"/srv/wheels/{name}-{version}-py3-none-any.whl", "w") as wheel:
        for path, text in files.items():
            wheel.writestr(path, text)
`;

const wheels = [
  'shop 1.0 shop_core>=1 speedups;extra=="fast"',
  'shop 2.0 shop_core>=2',
  'shop_core 1.0',
  'shop_core 2.0',
  'speedups 1.0',
  'tool 1.0',
];

/** The variables with which pip finds the test's wheels, and nothing else. */
export const wheelEnv = { PIP_NO_INDEX: '1', PIP_FIND_LINKS: '/srv/wheels', PIP_NO_CACHE_DIR: '1' };

export async function machineWithWheels(): Promise<Machine> {
  const host = await machine();
  await host.sh(sh`chmod 755 /srv; mkdir /srv/wheels; python3 -c ${buildWheels} ${wheels}`);
  return host;
}

/** Lists what is in the environment besides pip and setuptools. */
export const listInstalled = (venv: string) =>
  sh`ls -A ${venv}/lib/python3*/site-packages | grep -v -e ^pip -e ^setuptools -e distutils -e ^pkg_resources -e ^easy_install -e ^__pycache__ -e kill | xargs`;

/** A build backend without dependencies, which packs the module NAME.py as version 1.0. */
const backend = (name: string) => `import zipfile
def build_wheel(directory, *_, **__):
    info = "${name}-1.0.dist-info"
    with zipfile.ZipFile(directory + "/${name}-1.0-py3-none-any.whl", "w") as wheel:
        wheel.write("${name}.py")
        wheel.writestr(info + "/METADATA", "Metadata-Version: 2.1\\nName: ${name}\\nVersion: 1.0\\n")
        wheel.writestr(info + "/WHEEL", "Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-any\\n")
        wheel.writestr(info + "/RECORD", "")
    return "${name}-1.0-py3-none-any.whl"
`;

/** Writes a project that pip can build without an index. */
export const writeProject = (dir: string, name: string) => sh`mkdir -p ${dir}; cd ${dir}
printf %s ${backend(name)} >backend.py
printf '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n' >pyproject.toml
echo "version = 'first'" >${name}.py`;
