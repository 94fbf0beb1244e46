import { readFileSync } from 'node:fs';
import { makeBundle, type SystemNeeds } from '../../../lib/bundle/make.ts';
import { openStore } from '../../../lib/bundle/store.ts';
import type { System } from '../../../lib/bundle/systems.ts';
import { download } from '../../../lib/resources/files/download.ts';
import { image } from '../../../lib/resources/image.ts';
import { pkg } from '../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../lib/resources/packages/package-repo.ts';
import { kubernetes, rockyWithKey } from './rocky-system.ts';

// A program, as it is to be killed: a bundle of one of each kind, for hosts of both families. Arguments: its folder, the address of
// its sources, that of their registry, the sha256 of a release file, and the fingerprint of the key of Rocky Linux.
const [folder = '', url = '', registry = '', sha256 = '', fingerprint = ''] = process.argv.slice(2);
const resources = [
  download('/usr/local/bin/tool', { urls: [`${url}/github/tool`], sha256 }),
  packageRepo('own', {
    deb: { uri: `${url}/deb`, suite: '/', key: { url: `${url}/key.asc` } },
    rpm: { baseurl: `${url}/${kubernetes}`, key: { url: `${url}/${kubernetes}/repodata/repomd.xml.key` } },
  }),
  image(`${registry}/tool:1.0`),
];
const wish = (system: System, name: string, version: string): SystemNeeds => ({
  system,
  needs: [...resources, pkg(name, { version })].flatMap(({ needs }) => needs ?? []),
});
const wishes = [
  wish({ family: 'debian', arch: 'amd64', archives: [] }, 'one', '1.0'),
  wish(rockyWithKey(fingerprint), 'kubelet', '1.36.4'),
];
const store = openStore(folder, { warn: (line) => process.stderr.write(`${line}\n`) });
await makeBundle(store, wishes, {
  override: '',
  pathOf: (at) => at.slice(url.length + 1),
  urlsOf: (path) => [`${url}/${path}`],
  namesOf: (ref) => [ref],
});
process.stdout.write(readFileSync(`${folder}/SHA256SUMS`));
