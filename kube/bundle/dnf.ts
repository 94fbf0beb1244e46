import { type CommandResult, runLocal } from '../../lib/local/local-shell.ts';
import { sh } from '../../lib/script/sh.ts';

export interface DnfRequest {
  /** A private directory for dnf's state. */
  readonly home: string;
  /** The architecture as rpm names it. */
  readonly machine: string;
  /** The module platform, such as `el9`. */
  readonly platform: string;
  /** Repository options of dnf.conf(5). */
  readonly repositories: readonly { repoid: string; baseurl: readonly string[]; excludepkgs: readonly string[] }[];
  /** Specs: `name`, `name-version` or `@group`. */
  readonly packages: readonly string[];
  readonly noDependencies: boolean;
}

/**
 * Resolves packages for an empty system, ignoring this machine's state. Prints one line per package: checksum,
 * repository and location. Uses dnf's API, because no dnf command prints checksums:
 * https://dnf.readthedocs.io/en/latest/api.html
 */
export const resolveWithDnf = (request: DnfRequest): Promise<CommandResult> =>
  // dnf's modules are installed for the system Python.
  runLocal(sh`/usr/bin/python3 -I -c ${program} ${JSON.stringify(request)}`);

const program = `
import json, sys
import dnf, dnf.subject

request = json.loads(sys.argv[1])
base = dnf.Base()
conf = base.conf
conf.installroot = conf.cachedir = conf.persistdir = request['home']
conf.module_platform_id = 'platform:' + request['platform']
# These match the defaults of Rocky Linux and the options that pkg installs with.
conf.best = True
conf.install_weak_deps = False
conf.group_package_types = ['mandatory']
conf.substitutions.update(arch=request['machine'], basearch=request['machine'], releasever='')
for repository in request['repositories']:
    base.repos.add_new_repo(conf=conf, **repository)
try:
    base.fill_sack(load_system_repo=False)
    if request['noDependencies']:
        queries = [dnf.subject.Subject(name).get_best_query(base.sack) for name in request['packages']]
        selected = [package for query in queries for package in query.filter(latest=1, arch__neq='src')]
    else:
        base.read_comps(arch_filter=True)
        base.install_specs(request['packages'])
        base.resolve()
        selected = base.transaction.install_set
except dnf.exceptions.Error as error:
    sys.exit(str(error))
for package in selected:
    print(package.chksum[1].hex(), package.reponame, package.location)
`;
