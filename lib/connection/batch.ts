import type { CommandResult } from '../resources/contract.ts';
import type { Script } from '../script/sh.ts';

type Ask = (scripts: readonly Script[]) => Promise<readonly CommandResult[]>;

/** One result each, as if they were asked one by one. What fails together is asked again alone: each has its own reason. */
export async function runBatched(questions: readonly Script[], ask: Ask): Promise<readonly CommandResult[]> {
  const groups = [...new Set(questions.flatMap(({ kind }) => kind ?? []))].flatMap((kind) => {
    const members = questions.filter((each) => each.kind === kind);
    return members.length > 1 ? [{ members, ...kind(members) }] : [];
  });
  const isAlone = (question: Script): boolean => !groups.some(({ members }) => members.includes(question));
  const others = questions.filter(isAlone);
  const results = await ask([...groups.map(({ script }) => script), ...others]);
  const told = new Map<Script, CommandResult>();
  const tell = (question: Script | undefined, result: CommandResult): unknown => question && told.set(question, result);
  for (const [i, result] of results.entries()) {
    const group = groups[i];
    if (group === undefined) tell(others[i - groups.length], result);
    else if (result.code === 0) {
      const answers = group.answers(result.stdout) ?? [];
      for (const [k, stdout] of answers.entries())
        if (stdout !== undefined) tell(group.members[k], { ...result, stdout });
    }
  }
  const left = questions.filter((each) => !told.has(each));
  const again = left.length === 0 ? [] : await ask(left);
  for (const [i, result] of again.entries()) tell(left[i], result);
  return questions.flatMap((each) => told.get(each) ?? []);
}
