import {
  attributes,
  block,
  defineRole,
  directory,
  fetch,
  file,
  ini,
  line,
  main,
  pkg,
  play,
  playbook,
  sh,
  symlink,
  tree,
  unarchive,
} from 'konverge';
import type { inventory } from '../../lab/variants/plain.ts';

/** The test's directory on the controller, which has `assets/` and `app.tar.gz`. */
const work = process.env['FILE_RESOURCES_DIR'] ?? '';
const root = '/srv/file-resources';
const user = { owner: 'nobody' };

const files = defineRole({
  name: 'files',
  dir: import.meta.dirname,
  async run({ ensure, host }) {
    await ensure(
      directory(`${root}/home`, { mode: 0o750, ...user }),
      file(`${root}/home/.config/motd`, { from: 'motd', ...user }),
      block(`${root}/home/profile`, { name: 'path', content: 'PATH=/opt/bin', create: true }),
      symlink(`${root}/home/site`, '../site'),
      tree(`${root}/site`, { from: 'site' }),
      tree(`${root}/home/assets`, { from: `${work}/assets`, prune: true, exclude: ['*.log'], ...user }),
      pkg('tar'),
      unarchive(`${root}/app`, { from: `${work}/app.tar.gz`, strip: 1, ...user }),
      attributes(`${root}/data`, { mode: 0o640, recursive: true, ...user }),
      ini(`${root}/app.ini`, { section: 'main', values: { port: 8080 }, create: true }),
      line(`${root}/sshd_config`, {
        line: 'X11Forwarding no',
        match: /^X11Forwarding /,
        before: /^Match /,
        validate: (candidate) => sh`sshd -t -f ${candidate}`,
      }),
      fetch('/etc/os-release', { into: `${work}/fetched`, host }),
    );
  },
});

await main(
  import.meta,
  playbook<typeof inventory>('files', ({ all }) => [play('Files', all, [files()])]),
);
