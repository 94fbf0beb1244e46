// Virtual environments, with the real pip and local wheels. They are in /run, whose files are not compared.

import * as k from 'konverge';
import { ensures, type Programs } from '../program.ts';

const buildWheels = `mkdir -p /srv/wheels; cd /srv/wheels
for name in tool extra; do
  info=$name-1.0.dist-info; mkdir $info; echo 'version = 1' >$name.py; : >$info/RECORD
  printf 'Metadata-Version: 2.1\\nName: %s\\nVersion: 1.0\\n' $name >$info/METADATA
  printf 'Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: py3-none-any\\n' >$info/WHEEL
  zip -qr $name-1.0-py3-none-any.whl $info $name.py
done`;

const env = { PIP_NO_INDEX: '1', PIP_FIND_LINKS: '/srv/wheels', PIP_NO_CACHE_DIR: '1' };

export const python: Programs = {
  'pip and pipAbsent: one package replaces another': {
    since: 'c7a1e1a1',
    setup: `${buildWheels}\npython3 -m venv /run/venv; /run/venv/bin/pip install -q --no-index extra-*.whl`,
    role: ensures(() => [
      k.pip('/run/venv', { packages: ['tool==1.0'], env }),
      k.pipAbsent('/run/venv', { packages: ['extra'] }),
    ]),
    inspect: 'ls /run/venv/lib/*/site-packages | grep -e ^tool -e ^extra',
  },
};
