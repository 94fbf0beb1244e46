import { channel } from 'node:diagnostics_channel';

const sentScripts = channel('konverge:scripts');

interface SentScripts {
  /** The id of the shell that receives them, `login` for the command that starts one, or `fake`. */
  readonly to: string;
  readonly scripts: readonly string[];
  readonly stdin?: unknown;
}

/** Internal. konverge's own tests subscribe to this channel, to check the syntax of everything that hosts receive. */
export function publishScripts(sent: SentScripts): void {
  sentScripts.publish(sent);
}
