/** The violations of rules that break-rules.ts applies, by the check that must report them. */

/** Changes the text of a file. The text is empty if the file does not exist yet. */
type Edit = (text: string) => string
/** One violation of a rule. `says` is what the tool must print. */
type Breakage = readonly [rule: string, file: string, edit: Edit, says: RegExp | string]

const append =
  (line: string): Edit =>
  (text) =>
    `${text}\n${line}\n`
const replace =
  (what: string, by: string): Edit =>
  (text) => {
    if (!text.includes(what)) throw new Error(`nothing to break: no ${what}`)
    return text.replace(what, by)
  }
const statements = (count: number): string => '  f()\n'.repeat(count)

const core = (name: string): string => `packages/ram/src/core/broken-${name}.ts`
const shell = (name: string): string => `packages/ram/src/broken-${name}.ts`
const index = 'packages/ram/src/index.ts'
const constants = 'packages/ram/src/constants.ts'
const manifest = 'packages/simulator/package.json'

const UNION = "type Shape = { readonly type: 'dot' } | { readonly type: 'line' }"

export const breakages: Readonly<Record<string, readonly Breakage[]>> = {
  'check:layers': [
    [
      'upward import',
      'packages/interface/src/broken.ts',
      append("import '../../ram/src/index.ts'"),
      'layer-0-not-upward',
    ],
    [
      'import of a script',
      'packages/ram/test/broken-script.ts',
      append("import '../../../scripts/ci/ci-report.ts'"),
      'package-not-to-scripts',
    ],
    [
      'import of a script by an end-to-end test',
      'e2e/support/broken.ts',
      append("import '../../scripts/ci/ci-report.ts'"),
      'e2e-and-scripts-apart',
    ],
    [
      'upward import within a package',
      'packages/storage/src/nbd/broken.ts',
      append("import '../index.ts'"),
      'directory-not-upward',
    ],
    [
      'import by path',
      shell('path'),
      append("import '../../interface/src/index.ts'"),
      'no-relative-import-of-a-package',
    ],
    [
      'deep import',
      shell('deep'),
      append("import '../../interface/src/base.ts'"),
      'no-deep-import',
    ],
    [
      'node names a subsystem',
      'packages/node/src/broken.ts',
      append("import '@mycelium/vms'"),
      'node-names-no-subsystem',
    ],
    [
      'node imports the identity elsewhere',
      'packages/node/src/broken-identity.ts',
      append("import '@mycelium/membership'"),
      /node-names-no-subsystem.*broken-identity/,
    ],
    [
      'page imports VMs',
      'components/page/src/broken.ts',
      append("import '@mycelium/vms'"),
      'page-and-ssh-without-vms',
    ],
    [
      'browser imports the code of VMs',
      'components/page/web/broken.ts',
      append("import '@mycelium/vms'"),
      'browser-takes-only-types-of-vms',
    ],
    [
      'library knows a node',
      'packages/tasks/src/broken.ts',
      append("import './component/index.ts'"),
      'library-without-node',
    ],
    ['core imports node:', core('node'), append("import 'node:fs'"), /core-is-pure.*broken-node/],
    [
      'core imports its shell',
      core('shell'),
      append("import '../region.ts'"),
      /core-is-pure.*broken-shell/,
    ],
    [
      'wire format imports node:',
      'packages/ram/src/wire.ts',
      append("import 'node:fs'"),
      'wire-is-pure',
    ],
    ['circle', shell('circle'), append("import './broken-circle.ts'"), 'no-circular'],
    [
      'circle of types',
      shell('types'),
      append("import type { A as B } from './broken-types.ts'\nexport type A = B[]"),
      /no-circle-of-types.*broken-types/,
    ],
    [
      'source imports its index',
      shell('index'),
      append("import type { Region } from './index.ts'\nexport type A = Region"),
      /not-to-own-index.*broken-index/,
    ],
    [
      'source imports a test',
      shell('test'),
      append("import '../test/broken.spec.ts'"),
      /src-not-to-test|not-to-unresolvable/,
    ],
    [
      'source imports the simulator',
      shell('simulator'),
      append("import '@mycelium/simulator'"),
      'simulator-only-in-tests',
    ],
    [
      'source imports a development dependency',
      shell('development'),
      append("import 'fast-check'"),
      'no-dev-deps-in-src',
    ],
    [
      'undeclared package',
      'packages/interface/src/broken.ts',
      append("import '@mycelium/ram'"),
      'not-to-unresolvable',
    ],
    [
      'package without a layer',
      'packages/stray/src/index.ts',
      append("import 'node:fs'"),
      'no-package-without-layer',
    ],
  ],
  'check:core': [
    [
      'timer in a core',
      core('timer'),
      append('setTimeout(() => {}, 1)'),
      "Cannot find name 'setTimeout'",
    ],
    [
      'Node module in a core',
      core('node'),
      append("import { readFileSync } from 'node:fs'\nreadFileSync('x')"),
      /node:fs/,
    ],
  ],
  'check:types': [
    [
      'missing union case',
      core('union'),
      append(
        `export ${UNION}\nexport function f(shape: Shape): number {\n` +
          "  switch (shape.type) {\n    case 'dot':\n      return 1\n  }\n}",
      ),
      'TS2366',
    ],
    ['enum', shell('enum'), append('export enum Colour {\n  red,\n}'), 'TS1294'],
    [
      'method of a global that the oldest Node lacks',
      shell('global'),
      append('export const s = (): unknown => Promise.allKeyed({})'),
      "Property 'allKeyed' does not exist",
    ],
    [
      'function of Node that the oldest lacks',
      shell('function'),
      append("export { parsePKCS12 } from 'node:crypto'"),
      "has no exported member 'parsePKCS12'",
    ],
    ['export without a type', constants, append('export const SUM = Math.max(1, 2)'), 'TS9010'],
    [
      'type import without `type`',
      shell('import'),
      append("import { Startable } from '@mycelium/interface'\nexport type S = Startable"),
      'TS1484',
    ],
  ],
  'check:lint': [
    [
      'missing union case',
      shell('union'),
      append(
        `export ${UNION}\nexport function f(shape: Shape): void {\n` +
          "  switch (shape.type) {\n    case 'dot':\n      f(shape)\n  }\n}",
      ),
      'switch-exhaustiveness-check',
    ],
    [
      'floating promise',
      shell('promise'),
      append('Promise.resolve()\nexport {}'),
      'no-floating-promises',
    ],
    [
      'promise where nobody waits',
      shell('misused'),
      append('export const m: () => void = async () => {}'),
      'no-misused-promises',
    ],
    ['thrown text', shell('throw'), append("throw 'a text'\nexport {}"), 'only-throw-error'],
    [
      'import of a type as a value',
      shell('import'),
      append("import { Startable } from '@mycelium/interface'\nexport type S = Startable"),
      'consistent-type-imports',
    ],
    [
      'needless exemption',
      shell('exemption'),
      append('// oxlint-disable-next-line no-console\nexport {}'),
      /Unused oxlint-disable directive/,
    ],
    ['any', shell('any'), append('export type A = any'), 'no-explicit-any'],
    ['console', shell('console'), append('console.log(1)\nexport {}'), 'no-console'],
    ['default export', shell('default'), append('export default 1'), 'no-restricted-exports'],
    [
      'recursive readdir',
      shell('readdir'),
      append("import { readdirSync } from 'node:fs'\nreaddirSync('.', { recursive: true })"),
      'It follows symlinks',
    ],
    [
      'shell script in a string',
      shell('script'),
      append("export const words = ['sh', '-c', 'cd /tmp && ls']"),
      /broken-script.*no-program-string/,
    ],
    [
      'JavaScript in a string',
      shell('program'),
      append(`export const PROGRAM = "require('node:fs').writeSync(1, 'a')"`),
      /broken-program.*no-program-string/,
    ],
    ['export *', shell('star'), append("export * from 'node:fs'"), 'Name what is exported'],
    [
      'clock in a core',
      core('clock'),
      append('export const t = (): number => Date.now()'),
      /broken-clock.*no-restricted-properties/,
    ],
    [
      'new Date() in a core',
      core('date'),
      append('export const d = (): Date => new Date()'),
      'no-current-date',
    ],
    ['global in a core', core('global'), append('export const p = process'), 'restricted-globals'],
    [
      'promise in a core',
      core('promise'),
      append('export const p = async (): Promise<void> => {\n  await p()\n}'),
      'is synchronous',
    ],
    [
      'store from spores',
      shell('store'),
      append("import { NamedStore } from '@mycelium/spores/component'\nexport { NamedStore }"),
      'no-store-from-spores',
    ],
    [
      'name of lan through vms',
      shell('lan'),
      append("import { LAN_COMMANDS } from '@mycelium/vms'\nexport { LAN_COMMANDS }"),
      'no-former-export-of-vms',
    ],
    [
      'name of lan handed on',
      shell('reexport'),
      append("export { OwnGateway } from '@mycelium/lan'"),
      'no-reexport-of-lan',
    ],
    [
      'special slot',
      'packages/tasks/src/component/broken-slot.ts',
      append('export const running = { handlers: {}, tracer: {} }'),
      'no-special-slot',
    ],
    [
      'member of another component',
      'packages/tasks/src/component/broken-member.ts',
      append('export const read = ({ loader }: { loader: object }): object => loader'),
      'no-member-without-key',
    ],
    ['former name', shell('door'), append('export interface DoorInit {}'), 'no-former-names'],
    [
      'misplaced findings',
      shell('kinds'),
      append('export const k = defineFindings({})'),
      'findings-in-their-file',
    ],
    ['remedy in a text', shell('label'), append("export const t = 'To do: x'"), 'no-remedy-label'],
    ['lost remedy', shell('fix'), append('throw new UsageError(toDo())'), 'remedy-is-a-field'],
    [
      'impatient connection',
      shell('dial'),
      append("import { connect } from 'node:net'\nconnect({ host: 'a.test', port: 1 })"),
      'connect-patiently',
    ],
    ['long line', shell('line'), append(`// ${'x'.repeat(100)}`), 'max-len'],
    [
      'long function',
      shell('function'),
      append(`export function f(): void {\n${statements(70)}\n}`),
      'max-lines-per-function',
    ],
    [
      'long file',
      shell('file'),
      append(`export const f = (): void => {}\n${statements(400)}`),
      '(max-lines)',
    ],
  ],
  'check:format': [
    ['semicolon', shell('semicolon'), append('export const A = 1;'), 'broken-semicolon.ts'],
  ],
  'check:unused': [
    ['unused file', shell('file'), append('export const A = 1'), /broken-file/],
    ['unused export', constants, append('export const UNUSED_MS = 1'), /UNUSED_MS/],
    [
      'unused dependency',
      manifest,
      replace('"dependencies": {', '"dependencies": { "main-event": "1.0.5",'),
      /main-event/,
    ],
    ['unlisted dependency', index, append("import 'cborg'"), /cborg/],
  ],
  'check:publint': [
    [
      'types that do not exist',
      manifest,
      replace('./dist/index.d.ts', './dist/index.d.mts'),
      'index.d.mts',
    ],
    [
      'another module system than it says',
      manifest,
      replace('"type": "module",', ''),
      'written in ESM, but is interpreted as CJS',
    ],
  ],
  'check:native': [
    [
      'Node header in the C++ core',
      'native/src/core/page_bitmap.h',
      append('#include <napi.h>'),
      'napi.h',
    ],
  ],
  test: [
    [
      'tests run on sources, not on an older dist',
      'packages/interface/src/index.ts',
      append("export const AGE = 'new'"),
      "expected 'new' to be 'old'",
    ],
    [
      'a failing test',
      'packages/ram/test/broken.spec.ts',
      append(
        "import { expect, it } from 'vitest'\nimport * as contracts from '@mycelium/interface'\n" +
          "it('is of dist', () => expect((contracts as { AGE?: string }).AGE).toBe('old'))",
      ),
      'is of dist',
    ],
  ],
}
