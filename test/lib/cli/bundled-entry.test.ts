import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findCaller } from '../../../lib/cli/bundled-entry.ts';

const call = 'await main(import.meta, site);\n';
const book = `import { main, playbook } from 'konverge';\nconst site = playbook('site', () => []);\n${call}`;
const withRun = book.replace('main,', 'main, run,');
const chained = book.replace(', site)', ', site).then(() => done()).catch((error) => { report(error); })');
const log = 'console.log(site.name);\n';

test.each([
  ['entry', 'site.js', book],
  ['entry', 'deploy.mjs', `// deploy.mjs\n${book}${log}`],
  ['entry', 'dist/site.js', book + log],
  [
    'entry',
    'dist/app.js',
    `// roles/web.ts\n\n// playbooks/site.ts\n${book}export {\n  site\n};\n//# sourceMappingURL=a`,
  ],
  ['entry', 'site.js', `const { url } = import.meta;\n// main(import.meta, x)\n${withRun}export default site;`],
  ['entry', 'playbooks/site.js', `${withRun}await run(verify, {});`],
  ['imported', 'playbooks/app.js', `// playbooks/site.ts\n${book}\n// app.ts\n${log}`],
  ['imported', 'app', `//#region playbooks/site.ts\n${book}\n//#region app.ts\n${log}`],
  ['unknown', 'all.js', `// playbooks/site.ts\n${book}\n// playbooks/all.ts\n${call}`],
  ['unknown', 'all.js', book + call],
  ['entry', 'dist/index.js', chained],
  ['unknown', 'dist/index.js', chained + log],
  ['unknown', 'site.js', `${withRun}await run(site, {});`],
  ['unknown', 'app.js', `import * as k from 'konverge';\n${book}await k.run(site, {});`],
  ['unknown', 'dist/app.js', book + log],
  ['unknown', 'dist/app.js', `${book}console.log(\`started \${site.name}\`);`],
  ['entry', 'dist/deploy.js', `${book}console.log('finished with', process.exitCode);`],
  ['entry', 'build/deploy.js', `${book}await notify(\`site is up\`, 'site', chat.site); // site\nexport { site };`],
  ['unknown', 'playbooks/app.js', 'import{main as m}from"konverge";await m(import.meta,s),f(s);'],
])('case %#: the caller is %s in %s', (caller, file, text) => {
  expect(findCaller(`/project/${file}`, text)).toBe(caller);
});

test('no text in the arguments hides the end of the call', async () => {
  const texts = fc.string({ unit: fc.constantFrom('(', ')', '"', '`', '//', '/*', '\\', ';', '\n') });
  await fc.assert(
    fc.property(texts, (text) => {
      const inline = withRun.replace(', site)', `, playbook(${JSON.stringify(text)}, () => [/[)]/]))`);
      expect([findCaller('/a.js', inline), findCaller('/a.js', inline + log)]).toEqual(['entry', 'unknown']);
    }),
    { seed: 1 },
  );
});
