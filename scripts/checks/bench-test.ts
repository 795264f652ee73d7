/** Tests the list, report and errors of `npm run bench` in a fake checkout. Prints TAP. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, beforeEach, describe, test } from 'node:test'
import { root } from '../../test-support/system.ts'
import { type Aim, readAims } from '../bench-aims.ts'

const checkout = mkdtempSync(join(tmpdir(), 'bench-test-'))
after(() => {
  rmSync(checkout, { recursive: true })
})
for (const directory of ['scripts', 'test-support']) {
  cpSync(join(root, directory), join(checkout, directory), { recursive: true })
}
mkdirSync(join(checkout, 'packages/toy/bench/kit'), { recursive: true })
writeFileSync(join(checkout, 'package.json'), '{"type":"module"}\n')
writeFileSync(join(checkout, 'packages/toy/package.json'), '{"type":"module"}\n')
writeFileSync(join(checkout, '.gitignore'), 'build/\n')

const figure = {
  name: 'sum',
  unit: 'ms',
  samples: 5,
  ours: 3,
  oursSpread: 0.25,
  peerName: 'a loop',
  peer: 12,
}
const programs: Readonly<Record<string, string>> = {
  'toy.ts': `export async function bench() {
  console.error('progress')
  return [${JSON.stringify(figure)}]
}`,
  'broken.ts': "export const bench = async () => Promise.reject(new Error('no\\n  userfaultfd'))",
  'kit/timer.ts': "throw new Error('no benchmark')",
}
for (const [file, text] of Object.entries(programs)) {
  writeFileSync(join(checkout, 'packages/toy/bench', file), text)
}

function bench(folder: string, ...args: readonly string[]) {
  const command = [join(folder, 'scripts/bench.ts'), ...args]
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' })
  return { status, stdout, stderr }
}

const git = (...args: readonly string[]): string =>
  execFileSync('git', args, { cwd: checkout, encoding: 'utf8' }).trim()

/** Commits all files of the checkout, and returns the commit's short hash. */
function commitAll(): string {
  git('init', '--quiet')
  git('add', '.')
  const author = ['-c', 'user.name=x', '-c', 'user.email=x@example.org']
  git(...author, '-c', 'commit.gpgsign=false', 'commit', '--quiet', '--allow-empty', '-m', 'x')
  return git('rev-parse', '--short', 'HEAD')
}

describe('without a name it lists', () => {
  test('what there is', () => {
    assert.deepEqual(bench(checkout), { status: 0, stdout: 'broken\ntoy\n', stderr: '' })
  })

  test('what this checkout promises', () => {
    const names = bench(root).stdout.trim().split('\n')
    for (const name of ['encode', 'epoch', 'fullsync', 'scan', 'tracking']) {
      assert.ok(names.includes(name), `${name} is not in ${names.join(', ')}`)
    }
  })
})

describe('-o json', () => {
  test('the last line is the report; everything else goes to stderr', () => {
    const { status, stdout, stderr } = bench(checkout, 'toy', '-o', 'json')
    assert.equal(status, 0)
    assert.match(stdout, /^\{[^\n]*\}\n$/)
    const report = JSON.parse(stdout) as Readonly<Record<string, unknown>>
    const { machine, load, ...rest } = report
    assert.deepEqual(rest, {
      name: 'toy',
      node: process.version,
      commit: 'unknown',
      figures: [{ ...figure, ratio: 0.25 }],
    })
    assert.match(String(machine), /^\d+ x ./)
    assert.match(String(load), /^load [\d.,]+ before and [\d.,]+ after$/)
    assert.equal(
      stderr,
      'progress\nsum: 3 ms (median of 5, spread 0.25); a loop: 12 ms; ratio 0.25\n',
    )
  })

  test('names the commit, and says when it has been edited since', () => {
    const commit = (): unknown => {
      const { stdout } = bench(checkout, 'toy', '-o', 'json')
      return (JSON.parse(stdout) as { readonly commit: unknown }).commit
    }
    const head = commitAll()
    assert.equal(commit(), head)
    writeFileSync(join(checkout, 'package.json'), '{ "type": "module" }\n')
    assert.equal(commit(), `${head}+`)
    rmSync(join(checkout, '.git'), { recursive: true })
  })
})

test('as a table: one line for each figure, and where it was measured', () => {
  const { status, stdout, stderr } = bench(checkout, 'toy')
  assert.deepEqual({ status, stderr }, { status: 0, stderr: 'progress\n' })
  const [line, where] = stdout.split('\n')
  assert.equal(line, 'sum: 3 ms (median of 5, spread 0.25); a loop: 12 ms; ratio 0.25')
  assert.match(where ?? '', /^\d+ x .*, load .*, Node v\d.*, commit unknown$/)
})

describe('aims', () => {
  function lineWith(bound: string, baseline = 'a loop 1.2') {
    const path = join(checkout, 'packages/toy/bench/toy.aims.json')
    writeFileSync(path, JSON.stringify([{ what: 'sum', baseline, bound }]))
    const { status, stdout, stderr } = bench(checkout, 'toy')
    rmSync(path)
    return { status, line: stdout.split('\n')[0] ?? '', stderr }
  }

  const verdicts = [
    ['at most 3', 'met'],
    ['at most 2.5', 'missed'],
    ['at most 1,000', 'met'],
    ['ratio at least 0.25', 'met'],
    ['ratio at least 0.5', 'missed'],
  ] as const
  for (const [bound, verdict] of verdicts) {
    test(`${bound} is ${verdict}`, () => {
      const { status, line } = lineWith(bound)
      assert.equal(status, 0)
      assert.equal(line.split('; ').at(-1), `aim ${bound}: ${verdict}`)
    })
  }

  test('that of another baseline is not printed', () => {
    assert.match(lineWith('at most 3', 'a map').line, /; ratio 0.25$/)
  })

  test('one that is no bound is refused before the benchmark runs', () => {
    const { status, stderr } = lineWith('fast')
    assert.equal(status, 1)
    assert.match(stderr, /^bench: the aim 'fast' in \S+ is no bound\n$/)
  })

  // `--write` fails if a row names no figure, so a renamed figure cannot lose its aim unnoticed.
  test("each of this checkout's names a row of the manual's page", () => {
    const pages = globSync(join(root, 'docs/reference/*benchmarks.md'))
    const rows = pages.flatMap((page) => readFileSync(page, 'utf8').split('\n'))
    const aims = globSync(join(root, '{packages,components}/*/bench/*.ts')).flatMap((file) =>
      readAims(file),
    )
    assert.ok(aims.length > 0, 'no aim was found')
    const hasRow = ({ what, baseline }: Aim): boolean =>
      rows.some((row) => row.startsWith(`| ${what} |`) && row.includes(`| ${baseline}`))
    assert.deepEqual(
      aims.filter((aim) => !hasRow(aim)),
      [],
    )
  })
})

const pagePath = join(checkout, 'docs/reference/benchmarks.md')
const tableOf = (benchmark: string, ...rows: readonly string[]): string =>
  `<!-- bench ${benchmark} -->\n\n| what | baseline |\n| - | - |\n${rows.join('\n')}\n`
function write(page: string, ...args: readonly string[]) {
  mkdirSync(dirname(pagePath), { recursive: true })
  writeFileSync(pagePath, page)
  const head = commitAll()
  return { ...bench(checkout, ...args, '--write'), head, page: readFileSync(pagePath, 'utf8') }
}

/** Starts each test of a suite without reports, and removes the repository after the last. */
function useWrite(): void {
  beforeEach(() => {
    rmSync(join(checkout, 'build'), { recursive: true, force: true })
  })
  after(() => {
    rmSync(join(checkout, '.git'), { recursive: true })
  })
}

describe('--write', () => {
  useWrite()

  test('fills the rows, names the commit, and keeps the text', () => {
    const { status, head, page } = write(
      `<!-- origin -->\n\nold\n\n${tableOf('toy', '| sum | a loop 1.2 |')}\nText\n`,
    )
    assert.equal(status, 0)
    const [, origin, , table, text] = page.split('\n\n')
    assert.match(origin ?? '', new RegExp(`^The figures are from commit ${head}, .* Node \\d`))
    assert.deepEqual(table?.split('\n'), [
      '| what | result | baseline | its result | ratio |',
      '| --- | --- | --- | --- | --- |',
      '| sum | 3 ms | a loop | 12 | 0.25 |',
    ])
    assert.equal(text, 'Text\n')
  })

  test('refuses a checkout with changes', () => {
    const { status, stderr } = bench(checkout, '--write')
    assert.equal(status, 2)
    assert.match(stderr, /commit your changes/)
  })

  const faults = [
    ['a benchmark fails', tableOf('broken', '| sum | a loop |'), /broken failed/],
    ['a figure is missing', tableOf('toy', '| sum | a map |'), /no figure 'sum' beside 'a map'/],
  ] as const
  for (const [name, faulty, says] of faults) {
    test(`writes nothing if ${name}`, () => {
      const before = `${tableOf('toy', '| sum | a loop |')}\n${faulty}`
      const { status, stderr, page } = write(before)
      assert.deepEqual({ status, page }, { status: 1, page: before })
      assert.match(stderr, says)
    })
  }
})

describe('--write in parts', () => {
  useWrite()
  const page = [
    '<!-- origin -->\n\nold\n',
    tableOf('other', '| sum | a loop |'),
    tableOf('toy', '| sum | a loop |'),
  ].join('\n')
  const otherPath = join(checkout, 'packages/toy/bench/other.ts')
  const setOther = (like: string): void => cpSync(join(dirname(otherPath), like), otherPath)
  const runsIn = ({ stderr }: { readonly stderr: string }): string[] =>
    stderr.match(/(?<=^benchmark ).*/gm) ?? []
  after(() => {
    rmSync(otherPath)
  })

  test('goes on after a failure, and later measures only what is missing', () => {
    setOther('broken.ts')
    const first = write(page)
    assert.deepEqual([first.status, runsIn(first), first.page], [1, ['other', 'toy'], page])
    setOther('toy.ts')
    const second = write(page)
    assert.deepEqual([second.status, runsIn(second)], [0, ['other']])
    assert.equal(second.page.match(/^\| sum \| 3 ms /gm)?.length, 2)
    for (const { head } of [first, second]) assert.ok(second.page.includes(head), second.page)
  })

  test('with a name, measures only that one, even if it has a report', () => {
    setOther('toy.ts')
    for (const part of [write(page, 'toy'), write(page, 'toy')]) {
      assert.deepEqual([part.status, runsIn(part), part.page], [0, ['toy'], page])
      assert.match(part.stdout, /still needs other\n$/)
    }
    assert.match(write(page, 'other').stdout, /is written\n$/)
  })

  test('uses no report of another product', () => {
    setOther('toy.ts')
    write(page, 'toy')
    writeFileSync(join(checkout, 'packages/toy/index.ts'), 'export {}\n')
    const later = write(page)
    assert.deepEqual([later.status, runsIn(later)], [0, ['other', 'toy']])
    assert.ok(later.page.includes(`from commit ${later.head},`), later.page)
  })

  test('refuses a name that has no table', () => {
    const { status, stderr } = write(page, 'broken')
    assert.equal(status, 2)
    assert.match(stderr, /^bench: broken has no table in \S+; these have: other, toy\n$/)
  })
})

const refusals: readonly (readonly [args: readonly string[], exitCode: number, says: RegExp])[] = [
  [['nonesuch'], 2, /^bench: no benchmark is called nonesuch; there are: broken, toy\n$/],
  [['toy', 'broken'], 2, /^bench: NAME must be one benchmark[^\n]*\n$/],
  [['toy', '-o', 'yaml'], 2, /^bench: --output must be table or json, got yaml[^\n]*\n$/],
  [['broken', '-o', 'json'], 1, /^bench: no userfaultfd\n$/],
]
for (const [args, exitCode, says] of refusals) {
  test(`bench ${args.join(' ')}: one line, exit code ${exitCode}`, () => {
    const { status, stdout, stderr } = bench(checkout, ...args)
    assert.deepEqual({ status, stdout }, { status: exitCode, stdout: '' })
    assert.match(stderr, says)
  })
}
