/**
 * Parses every command that a message, a finding, the page or the manual prints, and runs none.
 * What follows `mycelium` must be complete, with placeholders for its values. Prose that only names
 * a command leaves `mycelium` out, as in: the options of `vm create`.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '@mycelium/interface/errors'
import type { Command } from 'commander'
import { expect, it } from 'vitest'
import { createProgram, parse } from '../src/cli/program.ts'
import { COMPONENTS } from '../src/components.ts'
import { Composition } from '../src/composition.ts'
import { importComponent } from '../src/config/foreign-components.ts'
import { isNamed } from '../src/core/option-order.ts'
import {
  codeOfPage,
  commandsOfProse,
  commandsOfScript,
  isPlaceholder,
  textsOfSource,
} from './printed-commands.ts'

const FILES = [
  '{packages,components}/*/src/**/*.ts',
  'components/page/web/**/*.{ts,tsx}',
  '*.md',
  'docs/*/*.md',
  '{packages,components}/*/!(CHANGELOG).md',
]

/** What follows `mycelium` in one file, but is no command: its first words, by file. */
const NO_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  // These are titles, subjects of certificates, and contexts of keys and signatures.
  'components/access/src/component/network-ca.ts': ['network authority', 'network root'],
  'docs/explanation/architecture.md': ['command'],
  'packages/component/src/admin/openapi.ts': ['admin interface'],
  'packages/component/src/signed/keys.ts': ['signed archive'],
  'packages/etcd/src/authority.ts': ['etcd authority', 'etcd server'],
  'packages/identity/src/code-exchange.ts': ['code {purpose}'],
  'packages/identity/src/sealed.ts': ['sealed'],
  'packages/rhizomorph/src/link-proof.ts': ['link resume'],
  'packages/spores/src/discovery/signed-json.ts': ['seed file'],
  // These repeat a command that has been run, or stand for any.
  'CONTRIBUTING.md': ['ARGS'],
  'components/drills/src/drill/week/drill.ts': ['{word}'],
  'components/drills/src/drill/week/owner.ts': ['{line}', '{typed}'],
  'components/drills/src/drill/week/step.ts': ['{words}'],
  'packages/kubernetes/src/component/service-sandbox.ts': ['{args}'],
  // Its component exists only as a code block of that page.
  'packages/component/README.md': ['greeter'],
  // These print the examples of the help, which cli.spec.ts parses.
  'packages/node/src/cli/help-lists.ts': ['{args}'],
  'packages/node/src/cli/help.ts': ['{args}'],
}

const root = join(import.meta.dirname, '../../..')
const silent = { write: (): void => {} }
const example = await importComponent(join(root, 'packages/component/examples/safe.ts'), root)
const program = createProgram(
  { stdout: silent, stderr: silent },
  () => () => Promise.resolve(),
  new Composition([...COMPONENTS, example]),
)
acceptPlaceholders(program)

/** Makes each check of a value, such as that of a number or a choice, pass for a placeholder. */
function acceptPlaceholders(command: Command): void {
  for (const parameter of [...command.options, ...command.registeredArguments]) {
    const check = parameter.parseArg?.bind(parameter)
    if (check === undefined) continue
    parameter.argParser((text, before: unknown) =>
      isPlaceholder(text) ? (before ?? text) : check(text, before),
    )
  }
  command.commands.forEach(acceptPlaceholders)
}

function isCommand([first, ...rest]: readonly string[], below: Command = program): boolean {
  if (first === undefined) return true
  return below.commands.some((one) => isNamed(one, first) && isCommand(rest, one))
}

function commandsOf(file: string, text: string): string[][] {
  const ofProse = (prose: string): string[][] => commandsOfProse(prose, isCommand)
  const all = file.endsWith('.md')
    ? codeOfPage(text).flatMap(({ language, code }) =>
        language === 'sh' ? commandsOfScript(code) : ofProse(code),
      )
    : textsOfSource(text, file.endsWith('.tsx') ? 'tsx' : 'ts').flatMap(ofProse)
  return all.filter((words) => words.length > 0) // Without words, it names the program.
}

const faultOf = (words: readonly string[]): Promise<string | undefined> =>
  parse(program, words).then(() => undefined, messageOf)

it('the parser accepts every command in the sources and in the manual', async () => {
  const faults = new Set<string>()
  const unused = new Set(
    Object.entries(NO_COMMANDS).flatMap(([file, all]) => all.map((one) => `${file}: ${one}`)),
  )
  for (const pattern of FILES) {
    let count = 0
    for (const file of globSync(pattern, { cwd: root })) {
      const text = readFileSync(join(root, file), 'utf8')
      for (const words of text.includes('mycelium ') ? commandsOf(file, text) : []) {
        count++
        const [line, fault] = [words.join(' '), await faultOf(words)]
        if (fault === undefined) continue
        const exception = NO_COMMANDS[file]?.find((one) => `${line} `.startsWith(`${one} `))
        if (exception === undefined) faults.add(`${file}: mycelium ${line}: ${fault}`)
        else unused.delete(`${file}: ${exception}`)
      }
    }
    expect(count, pattern).toBeGreaterThan(0)
  }
  expect([...faults].join('\n')).toBe('')
  expect([...unused]).toEqual([])
})

it.for([
  ['a.ts', "fail('see mycelium volumes list')", "unknown command 'volumes'"],
  ['a.ts', "fail('see mycelium backup lst, or wait')", "unknown command 'lst'"],
  ['a.ts', "fail('To do: mycelium kv')", 'a command is missing'],
  ['a.ts', "fail('run mycelium vm start on a full node')", 'missing required argument'],
  ['a.ts', 'fail(`mycelium volume resize ${name}. Then wait.`)', "required option '--size"],
  ['a.ts', 'fail(`mycelium status ${name} shows it`)', 'too many arguments'],
  ['a.ts', "fail(`mycelium ps ${name}${all ? ' --al' : ''}`)", "no option '--al'"],
  ['a.ts', "fail('run mycelium status ' + '--wiat')", "no option '--wiat'"],
  ['a.ts', "define({ fix: ['run mycelium drain {node}', '--froce'] })", "no option '--froce'"],
  ['a.ts', "fail('mycelium alert add pigeon URL')", "'pigeon' is invalid"],
  ['a.tsx', '<p>Run "mycelium page\n  invite" there.</p>', 'missing required argument'],
  ['a.md', 'Run `mycelium kv`.', 'a command is missing'],
  ['a.md', '```sh\nsudo mycelium status \\\n  --wiat | less\n```', "no option '--wiat'"],
  ['a.md', '```text\nTo do: mycelium resume A B, and wait\n```', 'too many arguments'],
] as const)('finds the fault in %s with %j', async ([file, text, fault]) => {
  const faults = await Promise.all(commandsOf(file, text).map(faultOf))
  expect(faults.filter(Boolean)).toEqual([expect.stringContaining(fault)])
})

it('ends a command where its sentence goes on', () => {
  const text = 'update mycelium there; run mycelium page on on a node (or mycelium cp A/. B:/ -h).'
  expect(commandsOf('a.ts', `fail('${text}') // mycelium comment`)).toEqual([
    ['page', 'on'],
    ['cp', 'A/.', 'B:/', '-h'],
  ])
})
