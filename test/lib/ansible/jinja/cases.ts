// Inputs for the comparison with Ansible, one per line. ⏎ stands for a newline.

const lines = (text: TemplateStringsArray) =>
  String.raw(text)
    .trim()
    .split('\n')
    .map((line) => line.replaceAll('⏎', '\n'));

export const defaults = `
port: 80
ratio: 1.0
nothing: null
enabled: yes
words: [b, A, a, c]
users: [{ name: bo, id: 2, admin: true }, { name: Al, id: 1 }]
settings: { z: 1, a: { x: [1, 2.5], y: "it's" }, items: 3 }
codes: { 404: missing, 200: found }
alias: "{{ port }}"
broken: "{{ missing }}"
partial: [1, "{{ missing }}"]
half: { a: 1, b: "{{ missing }}" }
pair: "{{ (1, 2) }}"
json: "{{ words | to_json }}"
verbatim: !unsafe "{{ port }}"
`;

export const partials = {
  'base.j2':
    'a\n{% block one %}1{{ top | d }}{% block inner %}i{% endblock %}{% endblock %}\n{% block two %}2{% endblock two %}\n',
  'macros.j2': '{% set x = 1 %}{% macro show(a, b=a) %}{{ a }}{{ b }}{{ port | d("-") }}{% endmacro %}',
  'part.j2': '  {% if true %}\n{{ w | d }}{{ port }}{% endif %}.\n',
};

export const templates = lines`
{{ port }} {{ ratio }} {{ nothing }} {{ enabled }} {{ users }} {{ settings }} {{ codes }} {{ verbatim }} {{ nothing ~ 1 }}
{{ 1e16 }} {{ 0.00001 }} {{ -0.0 }} {{ 2 ** 70 }} {{ 0x1f }} {{ 1_000 }} {{ (1,) }} {{ () }} {{ 1, 2 }} {{ 'a' "b" }}
{{ ['\n\t\x01\u200b\U0001F600é\\\d\101', '"', "'\""] }} {{ {'a': {'b': 1}} }} {{ '}}' }} {{ {1: 2, true: 3} }}
{{ 4 / 2 }} {{ -7 // 2 }} {{ -7 % 3 }} {{ 7.5 // 2 }} {{ -7.5 % 2 }} {{ 2 * 3 // 2 }} {{ 2 ** 3 ** 2 }} {{ 1 ~ 2 * 3 }} {{ 3 - +1 - 0.5 }}
{{ 3 > 2 > 1 }} {{ 1 == 1.0 == true }} {{ [1] == (1,) }} {{ 'x' not in words }} {{ not 'a' in 'b' }} {{ [] or 0 or 'x' }} {{ 1 and {} }}
{{ 'a' if false }}|{{ ('a' if false) | d('b') }} {{ missing.a['b'][1:] | d('c') }} {{ broken is defined }} {{ '' | default(1, true) }}
{{ words[1:] }} {{ words[::-1] }} {{ 'abc'[-2:9] }} {{ words.0 }} {{ words[9] is undefined }} {{ settings['items'] }} {{ codes[404] }}
{{ codes.keys() }} {{ codes.values() | list }} {{ codes.items() }} {{ codes.get(1, 2) }} {{ range(5, 0, -2) | list }} {{ dict(a=1) }} {{ [1] * 2 + [3] }} {{ 2 * 'a' }}
{{ '%s %5s %-3d| %03d %.2f %x %o %%' % (none, 'a', 1, -2, 0.125, 255, 8) }} {{ '%(a)s' | format(a=1) }} {{ '{} {a} {{'.format(1, a=2) }}
{{ ' a  b '.split() }} {{ 'a,b,c'.split(',', 1) }} {{ 'xax'.strip('x') }} {{ ' a '.lstrip() }}{{ ' a '.rstrip() }} {{ 'a\nb\n'.splitlines() }} {{ '-'.join(words) }}
{{ 'ab'.startswith(('x', 'a')) }} {{ 'ab'.endswith('a') }} {{ 'aba'.count('a') }} {{ 'ab'.find('b') }} {{ '1'.isdigit() }} {{ 'a'.ljust(3) }}{{ 'a'.rjust(3) }} {{ '-1'.zfill(4) }}
{{ 'aB'.upper() }} {{ 'aB'.lower() }} {{ 'aB'.capitalize() }} {{ 'aa'.replace('a', '$&', 1) }} {{ words.index('a') }}
{% set l = words.copy() %}{% set d = codes.copy() %}{{ l.append(1) }}{{ l.extend([2]) }}{{ d.update({1: 2}, a=3) }}{{ l }}{{ d }}
{% for w in words if w != 'a' %}{{ loop.index }}{{ loop.revindex0 }}{{ loop.last }}{{ loop.previtem | d }}{{ loop.cycle(1, 2) }}{% endfor %}
{% for a, (b, c) in [(1, 'xy')] %}{{ c }}{% endfor %}{% for a in [] %}{% else %}e{% endfor %}{% if 0 %}{% elif 1: %}b{% else %}{% endif %}
{% set n = 0 %}{% set s = namespace(n=0) %}{% for w in words %}{% set n = n + 1 %}{% set s.n = s.n + n %}{% endfor %}{{ n }}{{ s.n }}
{% set a | upper %}⏎x{% endset %}{{ a }}{% filter indent(2) | trim %}a⏎b{% endfilter %}{% if false %}{{ 1 | random }}{% endif %}
{% import 'macros.j2' as m %}{% from 'macros.j2' import show as s, x with context %}{{ m.show(1) }} {{ s(b=2, a=x) }}
#jinja2: lstrip_blocks: True⏎{% for w in words %}{% include 'part.j2' %}⏎{% endfor %}{% include 'none.j2' ignore missing %}⏎⏎
x{% extends 'base.j2' %}⏎⏎{% set top = 5 %}{% block inner %}<{{ super() }}>{% endblock %}⏎{% block two %}{{ top }}{% endblock %}⏎
{{ words | sort }} {{ words | sort(true, true) }} {{ words | unique }} {{ words | min }} {{ words | max }} {{ words | reverse }} {{ codes | dictsort(by='value') }}
{{ users | sort(attribute='name,id') | join(',', 'name') }} {{ users | map(attribute='admin', default=0) }} {{ users | sum('id') }} {{ words | map('replace', 'a', 1) }}
{{ users | selectattr('admin', 'defined') }} {{ users | rejectattr('id', '>', 1) }} {{ [0, 1] | select }} {{ words | reject('in', 'ab') }} {{ none | map('int') }}
{{ [3, 1] | union([2]) | list | sort }} {{ words | intersect(['c']) }} {{ users | difference([users[0]]) }}
{{ settings | combine({'a': {'x': 0}}, recursive=true) }} {{ [codes, {1: 2}] | combine }} {{ codes | dict2items | items2dict }} {{ [1, [none, [2]]] | flatten(1) }}
{{ words | zip([1]) }} {{ 'ab' | product([1, 2]) }} {{ [0] | map('extract', users, 'name') }} {{ words | first }}{{ words | last }}{{ codes | length }}
{{ ['1.9', ' 1_0 ', 'x', none, '0x1', 2.5, '007'] | map('int') }} {{ ['1', 'x'] | map('float') }} {{ ['Yes', 'y', 1, 2, none] | map('bool') }} {{ -1 | abs }}
{{ 2.5 | round }} {{ 2.675 | round(2) }} {{ 3 | round }} {{ 2.11 | round(1, 'ceil') }} {{ none | ternary(1, 2, 3) }} {{ 1 | ternary(1, missing) }} {{ port | mandatory | type_debug }}
{{ 'a\n\nb' | comment }} {{ 'a' | comment('xml') }} {{ 'a' | comment(decoration='; ', prefix='', postfix_count=2) }} {{ 'a\n\nb\n' | indent('>', true, true) }}
{{ "a b'" | quote }} {{ 'é' | b64encode | b64decode }} {{ 1 | hash('md5') }} {{ '/a//b' | dirname }} {{ 'a/b' | basename }} {{ 'a b/é' | urlencode }} {{ "o'a b-C" | title }}
{{ settings | to_json }} {{ settings | to_nice_json }} {{ 'é' | to_json }} {{ '{"2": 1.0, "1": [null, -1, "\\u00e9"]}' | from_json }} {{ 'a b' | ansible.builtin.split }}
{{ settings | to_yaml }}{{ users | to_nice_yaml(indent=2, sort_keys=false) }}{{ 'a' | to_yaml }}{{ none | to_yaml }}{{ users | to_yaml(default_flow_style=true) }}
{{ 'a1\n' | regex_replace('^(?P<x>[a-z])(\d)$', '\\2\\g<x>$1\\n') }} {{ 'ab' | regex_replace('(.*)', '<\\1>') }} {{ 'aA' | regex_replace('(?i)a', '', count=1) }}
{{ 'a=1 b=2' | regex_findall('(\w)=(\S)') }} {{ 'a1' | regex_search('(\d)', '\\1') }} {{ 'a' | regex_search('b') }} {{ 'a.b-c_' | regex_escape }} {{ 'a]{' is search '[]\s]{' }}
{{ '1.10' is version('1.9', 'gt') }} {{ 1.0 is version(1) }} {{ 'ab' is match('b') }} {{ 4 is divisibleby 2 }} {{ 1 is odd }} {{ 1 is even }} {{ 1 is sameas true }} {{ [1] is subset([1, 2]) }} {{ [1] is superset([2]) }}
{% for t in 'boolean true false float integer number string iterable sequence mapping none truthy falsy'.split() %}{{ [1, 1.0, true, '', [], {}, none] | select(t) }}{% endfor %}
{{ lookup('vars', 'port') }} {{ lookup('vars', 'x', default=1) }} {{ lookup('env', 'KONVERGE_UNSET') }} {{ [0, 1] is any }} {{ [0, 1] is all }} {{ words is contains 'a' }}
{{ ansible_managed }} {{ inventory_hostname }} {{ inventory_hostname_short }} {{ ansible_role_name }} {{ role_name }} {{ ansible_facts.get('system') }} {{ 'kernel' in ansible_facts }}
`;

export const vars = lines`
{{ port }}
{{ ratio }}
{{ nothing }}
{{ alias }}
{{ port + 1 }}
{{ settings.z }}
{{ users }}
{{ codes.items() }}
{{ port > 1 }}
{{ 'true' }}
{{ json }}
{{ json | trim }}
{{ json | d('') }}
{{ enabled | string }}
{{ words | to_json }}⏎
{{ verbatim }}
{{ nothing | d }}
[{{ port }}, -1.5, (1), true, null, 'a' "b",]⏎
[::1]:{{ port }}
[{{ words[0] }}]
[10.0.0.{{ port }}]
{"a": {{ port }}}
{{ 'a1' | regex_replace('(\d)', '\1\1') ~ '\n' }}
{% set a = '\n' %}{{ a }}x⏎⏎
a{# comment #}
`;

/** Only ansible-core before 2.19 renders these. */
export const olderTemplates = lines`
{{ range(3) }}
#jinja2: lstrip_blocks: "False"⏎  {% if true %}a{% endif %}
`;

/** Only ansible-core 2.19 and later renders these. */
export const nativeTemplates = lines`
{{ half.a }} {{ partial[0] }} {{ half.b | d('none') }} {{ missing | upper | d('x') }} {{ (missing is string) | d('x') }}
{% macro one() %}{{ 1 }}{% endmacro %}{{ one() + 1 }} {% set l %}{{ words }}{% endset %}{{ l + [1] }}
`;

export const nativeVars = lines`
{{ [] | length }}
{{ half.a }}
{% if false %}x{% endif %}
{% set a %}{{ port }}{% endset %}{{ a }}
{% for w in words %}{{ nothing }}{% endfor %}{{ users }}
`;

/** The versions differ in these. Each gives Ansible's result or is refused. */
export const edgeTemplates = lines`
{{ port }}⏎
{{ users }}⏎
{{ nothing }}⏎
{{ true }}
{% if false %}x{% endif %}⏎
{{ half.a | d(2) }} {{ half is defined }}
{{ partial | length }}
{{ partial | select('defined') | list }}
{{ partial | map('default', 2) | list }}
{{ partial | first }}
{{ half | dict2items | length }}
{{ half | combine({'b': 2}) }}
{{ half.keys() | list }}
{% for k, v in half.items() %}{{ k }}{% endfor %}
{% for v in partial %}{{ v | d(2) }}{% endfor %}
{{ missing is none }} {{ missing is not string }}
{{ users | selectattr('admin', 'true') | list }}
{{ users | rejectattr('admin', 'none') | list }}
{{ users | map(attribute='admin') | select('defined') | list }}
{{ users | map(attribute='admin') | map('d', 0) | list }}
{{ users | map(attribute='admin') | length }}
{{ [missing, 1] | last }}
{{ {'a': missing} | length }}
{{ (1, 2) ~ '' }} {{ (1, 2) | string }} {{ pair ~ '' }} {{ pair == [1, 2] }} {{ '%s' % [(1, 2)] }}
{{ codes | dictsort | string }} {{ codes.items() | string }} {{ words | zip(words) | join(',') }}
{{ codes.keys() + [1] }}
{{ codes.keys()[0] }}
{% macro nix() %}{% endmacro %}[{{ nix() }}] {{ nix() | trim }} {{ nix() ~ 'a' }}
{% set e %}{% endset %}{{ e | length }}
{% set n %}1{% endset %}{{ [n] }}{% set n %}{{ 1 }}{{ 2 }}{% endset %}{{ [n] }}
{% filter upper %}{{ words }}{% endfilter %}.
{% set l = [] %}{{ l }}{{ l.append(1) }}.
{{ 'a' if false }}
{{ ('a' if false) ~ 'b' }} {{ ('a' if false) | upper }}.
{{ ('a' if false) is defined }} {% if ('a' if false) %}x{% endif %}
{{ ['a' if false] | length }}
{{ [none, 'a'] | join(',') }} {{ none | string }} {{ none | quote }} {{ '%s' | format(none) }}
{{ ['yes', 1.0, 0, '', [], none] | map('bool') | list }}
{{ (1, 2) | to_yaml }} {{ (1, 2) | to_json }} {{ pair | type_debug }}
{{ 'a\nb' | to_yaml }} {{ 1 | to_nice_yaml }} {{ verbatim | to_json }} {{ verbatim | to_yaml }}
{{ 1 | regex_replace('1', 'a') }} {{ none | regex_search('N') }}
{{ port is match('8') }}
`;

export const edgeVars = lines`
{{ range(2) }}
{{ 'a' if false }}
{{ (1, 2) }}
{{ port }}⏎⏎
 {{ port }}
{{ nothing }}{{ nothing }}
{{ nothing }}⏎
{{ '' }}{{ port }}
{{ 1 }}{{ 2 }}
{{ '1' }}
{{ '[1]' }}
{# comment #}
{% if true %}1{% endif %}
{% if true %}[1]{% endif %}
{% if true %}True{% endif %}
{% raw %}{{ port }}{% endraw %}
{{ '{{ port }}' }}
{{ partial }}
{{ missing | int | d(5) }}
{{ (missing + 1) | d(5) }}
{{ (missing ~ 1) | d(5) }}
{{ (missing == 1) | d(5) }}
{{ missing.split() | d(5) }}
{{ 'a'.split(missing) | d(5) }}
{{ words[missing] | d(5) }}
{{ lookup('vars', 'missing') | d(5) }}
{{ lookup('env', missing) | d(5) }}
{{ missing | mandatory | d(5) }}
{{ missing | ternary(1, 2) | d(5) }}
{{ 'a\\b' ~ '\t' }}
`;

/** Ansible rejects these, or its result cannot be reproduced. */
export const refusals = lines`
{{ missing }}
{{ [broken] }}
{% if missing %}{% endif %}
{{ 'a' + 1 }}
{{ 1 < 'a' }}
{{ 1 / 0 }}
{{ settings.items }}
{{ 'a'.title is defined }}
{{ words | union(['x']) }}
{{ words.append(1) }}
{{ words | random }}
{% for a in [] %}{{ a | unknown }}{% endfor %}
{{ 'ff' | int(base=16) }}
{{ ansible_dns | default('x') }}
{{ ansible_facts.mounts is defined }}
{{ groups is defined }}
{{ 'é' is match('\w') }}
{{ 'a' | regex_replace('|a', 'x') }}
{{ [words, words] | to_yaml }}
{% for w in words %}{{ port | d }}{% endfor %}{% set port = 1 %}
{% set l = [] %}{% for w in 'aa' if w not in l %}{{ l.append(w) }}{% endfor %}
{% include '../defaults/main.yml' %}
#jinja2: variable_start_string: '[%'⏎[% port }}
`;
