/** One flag of ssh(1): its letter, and its value where it takes one. A word that is no flag has no letter. */
export interface SshFlag {
  readonly letter: string;
  readonly value: string;
}

const takeValue = 'BbcDEeFIiJLlmOoPpQRSWw';

/** The words behind `ssh` as getopt(3) takes them apart: `-qW %h:%p` is `-q` and `-W`. */
export function flagsOf(words: readonly string[]): readonly SshFlag[] {
  const flags: SshFlag[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (!/^-./.test(word)) flags.push({ letter: '', value: word });
    for (let letters = word.startsWith('-') ? word.slice(1) : ''; letters !== ''; letters = letters.slice(1)) {
      const letter = letters.slice(0, 1);
      if (!takeValue.includes(letter)) flags.push({ letter, value: '' });
      else {
        flags.push({ letter, value: letters.slice(1) || (rest.shift() ?? '') });
        break;
      }
    }
  }
  return flags;
}
