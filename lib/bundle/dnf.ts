import { sh } from '../script/sh.ts';
import { type Said, shell } from './local-shell.ts';

export interface DnfQuestion {
  /** a folder of dnf's own */
  readonly home: string;
  /** as rpm calls it */
  readonly machine: string;
  /** of modules: `el9` */
  readonly platform: string;
  readonly repositories: readonly DnfSource[];
  /** names, `name-version`, `@group` */
  readonly packages: readonly string[];
  /** without what they depend on */
  readonly alone: boolean;
}

/** dnf.conf(5), repository options */
export interface DnfSource {
  readonly repoid: string;
  readonly baseurl: readonly string[];
  readonly excludepkgs: readonly string[];
}

/**
 * Has dnf choose packages for a machine on which nothing is installed; it knows nothing of this one. Prints a line each: sum,
 * which of the repositories has it, and its path there. This is dnf's own interface, as no command of it prints sums:
 * https://dnf.readthedocs.io/en/latest/api.html
 */
export const askDnf = (question: DnfQuestion): Promise<Said> =>
  // Debian's own Python: dnf is a part of it.
  shell(sh`/usr/bin/python3 -I -c ${program} ${JSON.stringify(question)}`);

const program = `
import json, sys
import dnf, dnf.subject

question = json.loads(sys.argv[1])
base = dnf.Base()
conf = base.conf
conf.installroot = conf.cachedir = conf.persistdir = question['home']
conf.module_platform_id = 'platform:' + question['platform']
# As hosts of Rocky Linux have it, and as pkg installs there.
conf.best = True
conf.install_weak_deps = False
conf.group_package_types = ['mandatory']
conf.substitutions.update(arch=question['machine'], basearch=question['machine'], releasever='')
for repository in question['repositories']:
    base.repos.add_new_repo(conf=conf, **repository)
try:
    base.fill_sack(load_system_repo=False)
    if question['alone']:
        found = [dnf.subject.Subject(name).get_best_query(base.sack) for name in question['packages']]
        chosen = [package for query in found for package in query.filter(latest=1, arch__neq='src')]
    else:
        base.read_comps(arch_filter=True)
        base.install_specs(question['packages'])
        base.resolve()
        chosen = base.transaction.install_set
except dnf.exceptions.Error as error:
    sys.exit(str(error))
for package in chosen:
    print(package.chksum[1].hex(), package.reponame, package.location)
`;
