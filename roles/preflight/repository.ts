import { type AnyResource, precondition } from '../../lib/index.ts';
import { repositoryCheck } from '../../lib/internal.ts';
import { applyIgnore, type Verdict } from './results.ts';
import type { PreflightVars } from './vars.ts';

/** This is a precondition and no `read`, so that it shares a round trip with the other checks. */
export function usableRepository(
  repository: NonNullable<PreflightVars['repository']>,
  ignore: readonly string[],
): AnyResource {
  const probe = repositoryCheck('kubernetes', repository);
  const judge = ({ refusal }: ReturnType<typeof probe.parse>): Verdict =>
    applyIgnore(
      { repository: refusal === undefined ? [] : [{ message: refusal.message, fix: refusal.details.fix ?? '' }] },
      ignore,
    );
  return precondition('repository', 'kubernetes', {
    probe: {
      ...probe,
      notes: (state) => [...judge(state).notes, ...(state.doubt === undefined ? [] : [state.doubt])],
      noteId: (text, { doubt }) => (text === doubt ? 'repository-unchecked' : 'preflight-ignored'),
    },
    refuse(state) {
      const [problem] = judge(state).problems;
      return problem && state.refusal?.with({ fix: problem.fix });
    },
  });
}
