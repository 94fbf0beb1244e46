// Reads the names that docs/reference/api.md lists.

const codeIn = (text: string): string[] => [...text.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);

const namesIn = (text: string): string[] => codeIn(text).filter((code) => /^\w+$/.test(code));

const cellsOf = (row: string): string[] => row.split('|').slice(1, -1);

/** A description also names options and commands, so only its list after "Type:" or "Types:" counts. */
function namesInBlock(block: string): string[] {
  const [header = '', ...rows] = block.split('\n');
  if (!/\| Description +\|$/.test(header)) return namesIn(block);
  return rows
    .map(cellsOf)
    .flatMap(([names = '', description = '']) => namesIn(names + (/\btypes?: .*/i.exec(description)?.[0] ?? '')));
}

/** Each playbook is an entry point. A row has one or more of them, and what each exports. */
const readPlaybooks = (section: string): (readonly [string, string[]])[] =>
  section
    .split('\n')
    .map(cellsOf)
    .flatMap(([playbooks = '', names = '']) =>
      codeIn(playbooks).map((playbook) => [`konverge/playbooks/${playbook}`, namesIn(names)] as const),
    );

/** Returns the names by entry point, which is the heading of their section. */
export function listedNames(page: string): Map<string, string[]> {
  const sections = page.split('\n## ').slice(1);
  return new Map(
    sections.flatMap((section) => {
      const [heading = '', ...blocks] = section.split('\n\n');
      if (heading === 'konverge/playbooks/NAME') return readPlaybooks(section);
      return [[heading, blocks.flatMap(namesInBlock)] as const];
    }),
  );
}
