import { badInput, type Resource, sh } from 'konverge';

export interface GroupState {
  /** undefined = there is no such group */
  readonly gid: string | undefined;
}

/** Afterwards the group exists and has this id: groupadd(8), groupmod(8). @throws BadInput for an odd name */
export function group(name: string, { gid }: { readonly gid: number }): Resource<GroupState> {
  if (!/^[a-z_][a-z0-9_-]{0,31}$/.test(name)) throw badInput(`not the name of a group: '${name}'`);
  const wished = String(gid);
  return {
    kind: 'group',
    id: name,
    probe: {
      // getent(1) exits 2 when there is none: a state like any other, not a failure.
      script: sh`getent group ${name} || [ $? -eq 2 ]`,
      parse: (out) => ({ gid: out.toString().split(':')[2] }),
    },
    diff: (state) => (state.gid === wished ? [] : [{ path: 'gid', from: state.gid, to: wished }]),
    async apply(host, _changes, state) {
      const script = state.gid === undefined ? sh`groupadd -g ${gid} ${name}` : sh`groupmod -g ${gid} ${name}`;
      await host.run(script, { what: `group ${name}` });
    },
  };
}
