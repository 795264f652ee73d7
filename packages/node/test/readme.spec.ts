/** Checks that the README and the pages under docs/ match what the command does. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PARENT_POLL_MS, SOCKET_BYTES_MAX, SWEPT_MAX } from '@mycelium/component'
import { FILE_BYTES_MAX, parseYaml } from '@mycelium/component/yaml'
import {
  GUEST_OVERHEAD_MIB,
  PATIENCE_MS,
  STOP_MS_MAX,
  WAITING_BYTES_MAX,
} from '@mycelium/drills/testing'
import {
  BACKUP_BYTES_MAX,
  KEY_BYTES_MAX,
  VALUE_BYTES_MAX,
  PEERS_MAX,
} from '@mycelium/spores/component'
import { CONSOLE_BYTES_MAX, CONSOLE_LINES_MAX, FIRST_VM } from '@mycelium/vms/testing'
import { expect, it } from 'vitest'
import { WAITING_LOG_BYTES_MAX } from '@mycelium/component/diagnostics'
import { BODY_BYTES_MAX, exitCodeOf } from '@mycelium/component/host'
import { TTL_SECONDS_MAX } from '@mycelium/membership/component'
import { BUILT_IN } from '../src/composition.ts'
import { resolveConfig } from '../src/config/config.ts'
import { FAILURES_MAX, RETRY_MS_MAX } from '../src/core/bootstrap.ts'
import { LOG_LINES_KEPT } from '../src/daemon/logger.ts'
import { createProgram, parse } from '../src/cli/program.ts'
import { AUDIT_ENTRIES_MAX } from '../src/cli/support-bundle.ts'

const count = (number: number): string => number.toLocaleString('en-US')
const root = join(import.meta.dirname, '../../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const page = (name: string): string => read(`docs/${name}.md`)
const pages = globSync(['README.md', 'packages/node/README.md', 'docs/*/*.md'], { cwd: root })
  .map(read)
  .join('\n')

let printed = ''
const output = { write: (text: string): void => void (printed += text) }
/** All tests share one program, because building it costs far more than parsing a line. */
const program = createProgram({ stdout: output, stderr: output }, () => () => Promise.resolve())

/** Returns the contents of the fenced code blocks of a language, from all pages. */
function blocksOf(language: string): string[] {
  const blocks = [...pages.matchAll(/^```(\w*)[^\n]*\n(.*?)^```$/gms)]
  return blocks.filter(([, name]) => name === language).map(([, , code = '']) => code)
}

it('the error classes match the documented error table', () => {
  const rows = [
    ...page('reference/errors').matchAll(/^\| `(ERR_NODE_\w+)` \|.*\| `(\w+)` \|$/gm),
  ].map(([, code, name]) => ({
    code,
    name,
  }))
  const sources = globSync('{packages,components}/*/src/**/errors.ts', { cwd: root })
    .map(read)
    .join('')
  const kinds = [...sources.matchAll(/name: '(\w+)',\s+code: '(ERR_NODE_\w+)'/g)]
  expect(rows).not.toEqual([])
  expect(new Set(rows)).toEqual(new Set(kinds.map(([, name, code]) => ({ code, name }))))
})

it('every code that has an exit code is in the table of some package', () => {
  const codes = BUILT_IN.words
    .flatMap(({ exitCodes = {} }) => Object.keys(exitCodes))
    .filter((code) => code.startsWith('ERR_'))
  const tables = [
    page('reference/errors'),
    ...globSync('{packages,components}/*/{README,ADVANCED}.md', { cwd: root }).map(read),
  ]
  expect(codes.length).toBeGreaterThan(5)
  for (const code of codes) {
    expect(
      tables.some((text) => new RegExp(`^\\| \`${code}\` +\\|`, 'm').test(text)),
      code,
    ).toBe(true)
  }
})

it('the docs give the correct exit codes for shared state errors', () => {
  const rows = [...page('reference/errors').matchAll(/^\| `(ERR_KV_\w+)` \| (\d) \|/gm)].map(
    ([, ...row]) => row,
  )
  expect(rows.length).toBeGreaterThan(5)
  for (const [code, exitCode] of rows) {
    const error = Object.assign(new Error('what'), { code })
    expect([code, `${exitCodeOf(error, BUILT_IN)}`]).toEqual([code, exitCode])
  }
})

it('option tables list every option of their command, with its default', async () => {
  const tables = [...pages.matchAll(/^#+ Options of `(.*)`\n\n((?:\|.*\n)+)/gm)]
  expect(tables.map(([, command]) => command)).toContain('drill memory')
  for (const [, command = '', table = ''] of tables) {
    const [, list = ''] = (await helpOf(...command.split(' '))).split(/^(?:Global )?Options:$/m)
    const told = list
      .split(/^ {2}(?=-)/m)
      .slice(1)
      .filter((text) => !/^(?:-h|--data-dir|--config-dir|--context)/.test(text))
      .map((text) => ({
        option: /^--\S+(?: <.*?>)?/.exec(text)?.[0],
        byDefault: /default:\s+"?([^")]*)/.exec(text)?.[1]?.replaceAll(/\s+/g, ' ') ?? '',
      }))
    const rows = [...table.matchAll(/^\| `(--.*?)` \|(.*?)\|/gm)].map(([, option, text = '']) => ({
      option,
      byDefault: text.replaceAll('`', '').trim(),
    }))
    expect.soft(rows, command).toEqual(told)
  }
})

it('every configuration in the docs is valid', () => {
  const shown = blocksOf('yaml').filter((code) => !/^(?:apiVersion:|services:\n)/.test(code))
  expect(shown).not.toEqual([])
  for (const code of shown) {
    expect(() => resolveConfig([{ name: code, values: parseYaml('a page', code) }])).not.toThrow()
  }
})

it('the documented limits match the constants', () => {
  const [, table = ''] = page('reference/limits').split('## The node and its commands')
  const rows = [...table.matchAll(/^\| (.+) \| (.+) \|$/gm)].slice(2).map(([, ...row]) => row)
  expect(rows).toEqual([
    ['admin socket path', `${SOCKET_BYTES_MAX} bytes`],
    ['admin request body', `${BODY_BYTES_MAX / 2 ** 20} MiB`],
    ['`kv` key', `${count(KEY_BYTES_MAX)} bytes of UTF-8`],
    ['`kv put` value or `kv txn` file', `${count(VALUE_BYTES_MAX)} bytes`],
    ['`kv restore` file', `${BACKUP_BYTES_MAX / 2 ** 20} MiB`],
    ['configuration file or manifest', `${FILE_BYTES_MAX / 2 ** 10} KiB`],
    ['join token lifetime', `${TTL_SECONDS_MAX / 86_400} days`],
    ['peers in the address book', count(PEERS_MAX)],
    [
      'daemon log output buffered for a slow reader',
      `${WAITING_LOG_BYTES_MAX / 2 ** 20} MiB; further lines are dropped and counted`,
    ],
    [
      'VM console history on the active node',
      `${count(CONSOLE_LINES_MAX)} lines and ${CONSOLE_BYTES_MAX / 1_024} KiB; ` +
        'a slow reader is told how many lines it missed',
    ],
    ['log lines in a support bundle', count(LOG_LINES_KEPT)],
    ['audit entries in a support bundle', count(AUDIT_ENTRIES_MAX)],
    [
      'consecutive failures of a startup step before the fallback phase',
      `${FAILURES_MAX}, with at most ${RETRY_MS_MAX / 1_000} s between attempts`,
    ],
    ['any single wait in the demo', `${PATIENCE_MS / 60_000} minutes`],
    [
      'events buffered for a slow `--log` file',
      `${WAITING_BYTES_MAX / 2 ** 20} MiB; ` +
        'further events are dropped and counted in the last line',
    ],
    ['leftover directories of killed demos that one demo removes', `${SWEPT_MAX}`],
    ['graceful shutdown of a child process', `${STOP_MS_MAX / 1000} s, then it is killed`],
    ['lifetime of an orphaned process, except `up`', `${PARENT_POLL_MS} ms`],
  ])
})

it('the docs say how much memory a guest needs', async () => {
  const help = await helpOf('drill', 'memory')
  const least = /--memory <MiB> +guest memory, at least (\d+)/.exec(help)?.[1]
  expect(page('reference/drills')).toContain(
    `at least ${least} and ${GUEST_OVERHEAD_MIB} more than the working set.`,
  )
})

it('the tutorial and the README show the command that a dev network suggests', () => {
  const [, block = ''] =
    /```sh\n(mycelium up --dev\n.*?)```/s.exec(page('tutorials/first-network')) ?? []
  const [proposed] = FIRST_VM
  expect(block).toContain(`\n${proposed} `)
  expect(read('README.md')).toContain(`\n${proposed.replace('mycelium', 'npm run mycelium --')} `)
})

async function helpOf(...path: string[]): Promise<string> {
  printed = ''
  await parse(program, path.length === 0 ? ['help', '--all'] : [...path, '--help'])
  return printed
}

/** Returns the commands under all headings of a help text, in order. */
const commandsIn = (help: string): string[] =>
  help
    .split(/^(?=[A-Z][\w -]*:$)/m)
    .slice(1)
    .filter((section) => !/^(?:Arguments|.*[Oo]ptions|Similar commands|Examples):/.test(section))
    .flatMap((section) => [...section.matchAll(/^ {2}(\S+)/gm)])
    .map(([, name = '']) => name)
    .filter((name) => name !== 'help')

it('the docs list every command with its help text', async () => {
  const told: string[][] = []
  for (const name of commandsIn(await helpOf())) {
    const parts = commandsIn(await helpOf(name))
    for (const path of parts.length > 0 ? parts.map((part) => [name, part]) : [[name]]) {
      const [usage = '', text = ''] = (await helpOf(...path)).split('\n\n')
      const operands = usage.match(/<\w+>/g) ?? []
      told.push([path.join(' '), `${text.replaceAll('\n', ' ')}.`, ...operands])
    }
  }
  const sections = page('reference/commands').matchAll(/^###? (.*)\n\n(.*)\n\n```text\n(.*)/gm)
  const listed = [...sections].map(([, path, text = '', usage = '']) => [
    path,
    text.replace(/ It is also called .*/, '').replaceAll('`', ''),
    ...(usage.replaceAll(/--\S+ <.*?>/g, '').match(/<\w+>/g) ?? []),
  ])
  expect(listed).toEqual(told)
})

it('the docs list the options of every command, as its help does', async () => {
  const [, common = '', ...sections] = page('reference/commands').split(/^###? /m)
  const flagsIn = (text: string): string[] =>
    [...text.matchAll(/^(?: {2}|\| `)(?:-\w, )?(--[\w-]+)/gm)].map(([, flag = '']) => flag)
  const isOwn = (flag: string): boolean => !['--help', ...flagsIn(common)].includes(flag)
  expect(flagsIn(common)).toContain('--data-dir')
  for (const section of sections) {
    const [path = ''] = section.split('\n')
    const told = flagsIn(await helpOf(...path.split(' '))).filter(isOwn)
    expect.soft(flagsIn(section), path).toEqual(told)
  }
})

it('the docs list every configuration key with its default', () => {
  const sections = page('reference/settings').matchAll(/^## (\w+)\n\n.+\n\n- Default: `(.*)`$/gm)
  const defaults = Object.entries(resolveConfig([]).config)
  expect(Object.fromEntries([...sections].map(([, key, value]) => [key, value]))).toEqual(
    Object.fromEntries(defaults.map(([key, value]) => [key, JSON.stringify(value)])),
  )
})

/** Matches the command groups that the list of commands needing a daemon names as a whole. */
const GROUPS = new RegExp(
  '^(backup|bench|decisions|endpoint|etcd|house|key|kubernetes|links|namespace|person|' +
    'alerts|bridge|ca|domain|events|https|overview|page|secrets|ssh|vpn|' +
    'log|kv|members|node|place|service|snapshot|task|upgrades|vm|volume|image|lease)[.].*',
)

const TYPED: Readonly<Record<string, string>> = {
  alerts: 'alert',
  'backup.restore': 'restore',
  'snapshot.clone': 'clone',
  'snapshot.rollback': 'rollback',
  house: 'lan',
  'load.show': 'page',
  'machines.cancel-reboots': 'reboot',
  'machines.drain': 'drain',
  'machines.losses': 'revoke',
  'machines.reboot': 'reboot',
  'machines.resume': 'resume',
  'machines.resume-all': 'resume',
  'machines.shutdown': 'shutdown',
  'machines.show': 'drain',
  place: 'witness',
  'placement.capacity': 'capacity',
  'placement.move': 'rebalance',
  'placement.plan': 'rebalance',
  'project.copy': 'cp',
  'project.engine': 'ssh',
  'project.deploy-log': 'data',
  'project.file': 'data',
  'project.files': 'data',
  'project.passwords': 'data',
  'project.remove-files': 'data',
  'project.remove-volume': 'data',
  'project.volumes': 'data',
  'project.failover': 'drill failover NAME',
  'project.https': 'deploy',
  'project.list': 'ps',
  'project.plan': 'deploy',
  'project.plan-text': 'deploy',
  'project.deploy-text': 'deploy',
  'project.plan-git': 'deploy',
  'project.deploy-git': 'deploy',
  'project.check-updates': 'update',
  'project.schedule': 'update',
  'project.schedule-all': 'update',
  'project.remove': 'rm',
  'settings.history': 'config history',
  'settings.rollback': 'config rollback',
  'settings.rollout': 'config rollout',
  'settings.set': 'config set',
  'settings.unset': 'config unset',
  upgrades: 'upgrade',
}

it('the docs say which commands need the daemon running, and which need it stopped', () => {
  const wanting = (where: 'daemon' | 'offline'): string[] => {
    const names = [...BUILT_IN.commands].filter(([, { spec }]) => spec.where === where)
    return [
      ...new Set(
        names
          .map(([name]) => (where === 'daemon' && !TYPED[name] ? name.replace(GROUPS, '$1') : name))
          .map(
            (name) => TYPED[name] ?? name.replace(/^(?:access|project)\./, '').replace('.', ' '),
          ),
      ),
    ].sort()
  }
  const [, daemon = '', offline = ''] =
    /^\| must run \|(.*)\n\| must not run \|(.*)/m.exec(page('reference/command-line')) ?? []
  const named = (text: string): string[] =>
    [...text.matchAll(/`(.*?)`/g)].map(([, name = '']) => name)
  expect(named(daemon)).toEqual(wanting('daemon'))
  // `recover` is no command of a node: it runs two of these.
  expect(named(offline).toSorted()).toEqual([...wanting('offline'), 'recover'])
})

it('the Grafana dashboard queries only metrics that the docs list', () => {
  const file = new URL('../../../docs/reference/grafana-dashboard.json', import.meta.url)
  const queried = readFileSync(file, 'utf8').match(/mycelium_\w+/g) ?? []
  const listed = page('reference/monitoring') + page('reference/storage')
  expect(queried).toContain('mycelium_ready')
  expect(queried.filter((name) => !listed.includes(`\`${name}\``))).toEqual([])
})

it('no example has a secret that works', () => {
  const paths = globSync(['README.md', '{packages,components}/*/*.md', 'docs/*/*.md'], {
    cwd: root,
  })
  expect(paths.filter((path) => /secret(?::| =) ['"][^'"]{16}/.test(read(path)))).toEqual([])
})
