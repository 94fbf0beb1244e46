import { userInfo } from 'node:os';

/** Returns the name of the user who runs konverge, or the uid if it has none, as with `docker run --user`. */
export function localUserName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? 'unknown');
  }
}
