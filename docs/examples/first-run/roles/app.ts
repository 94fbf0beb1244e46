import { defineRole, file, onChange, sh, z } from 'konverge';

export const app = defineRole({
  name: 'app',
  vars: z.strictObject({ dir: z.string(), port: z.int() }),
  async run({ ensure }, { dir, port }) {
    const config = file(`${dir}/app.conf`, { content: `host = 127.0.0.1\nport = ${port}\n`, mode: 0o644 });
    await ensure(config, onChange('reload', { of: [config], run: sh`touch ${dir}/reloaded` }));
  },
});
