import * as fc from 'fast-check';
import { filters } from '../../../../lib/ansible/jinja/filters.ts';
import { tests } from '../../../../lib/ansible/jinja/tests.ts';

const oneOf = (words: string) => fc.constantFrom(...words.split(' '));
const concat = (...parts: (string | fc.Arbitrary<string>)[]) =>
  fc.tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part))).map((all) => all.join(''));
const several = (part: fc.Arbitrary<string>, maxLength: number) =>
  fc.array(part, { maxLength, size: 'max' }).map((parts) => parts.join(''));
const quoted = (text: fc.Arbitrary<unknown>) => text.map((value) => JSON.stringify(value));

const atom = oneOf(
  `0 1 2 -3 2.5 -0.5 true none '' 'a' 'A,b' '10' 'name' [] {} (1,2) [3,1] port ratio words users codes json alias missing partial`,
);

export const { expression } = fc.letrec<{ expression: string }>((tie) => {
  const inner = tie('expression');
  const args = fc.oneof(
    { weight: 2, arbitrary: fc.constant('()') },
    concat('(', atom, ')'),
    concat('(', atom, ',', atom, ')'),
  );
  return {
    expression: fc.oneof(
      { maxDepth: 2 },
      { weight: 2, arbitrary: atom },
      { weight: 5, arbitrary: concat(inner, ' | ', fc.constantFrom(...Object.keys(filters)), args) },
      { weight: 2, arbitrary: concat(inner, ' ', oneOf('+ - * / // % ** ~ == != < >= in and or if'), ' ', inner) },
      concat('(', inner, ' is ', fc.constantFrom(...Object.keys(tests)), args, ')'),
      concat(oneOf('( -('), inner, ')', oneOf('[0] [-1] [1:] [::-2] .name')),
    ),
  };
});

const gap = several(fc.constantFrom(' ', '\t', '\n', '\n', 'x'), 3);
const sign = fc.constantFrom('', '', '-', '+');
const tag = (content: string) => concat(gap, '{%', sign, ` ${content} `, sign, '%}', gap);

export const whitespaceTemplate = concat(
  fc.constantFrom('', '#jinja2: lstrip_blocks: True\n', '#jinja2:trim_blocks:False,lstrip_blocks:True\n'),
  several(
    fc.oneof(
      concat(tag('if 1'), tag('endif')),
      concat(tag('raw'), tag('endraw')),
      concat(gap, '{#', sign, gap, sign, '#}', gap),
      concat(gap, '{{', sign, ' 1 ', oneOf('}} -}}'), gap),
    ),
    4,
  ),
);

const word = fc.oneof(
  oneOf(`a é yes 1 0 .5 e+3 : - # ' " , [ ? ~ \\ \n 2020-01-01`),
  fc.constantFrom(' ', 'some more words '),
);
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(
      several(word, 3),
      several(word, 30),
      fc.integer(),
      fc.double({ noNaN: true, noDefaultInfinity: true }),
      fc.boolean(),
    ),
    fc.array(tie('data'), { maxLength: 4 }),
    fc.dictionary(oneOf('a B no 1 a:b -'), tie('data'), { maxKeys: 4 }),
  ),
}));

export const serialization = concat(
  quoted(data),
  ' | ',
  oneOf('string to_json to_nice_json to_yaml to_nice_yaml to_nice_yaml(indent=2)'),
);

const regexPart = concat(
  oneOf(String.raw`a b . \d \s \. [ab] [^a] (a) (a|b) (a*) (a|) (?:(a)|b) (a?b?) (b*|a) ^ $ | \b`),
  fc.constantFrom('', '', '', '*', '+', '?', '*?', '{,2}'),
);

export const regexCall = concat(
  quoted(several(oneOf('a a b 1 . \n'), 6)),
  ' | regex_',
  oneOf('findall search replace'),
  '(',
  quoted(several(regexPart, 3)),
  oneOf(') ,multiline=true)'),
);
