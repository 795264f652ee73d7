/** Extracts the runnable examples from the READMEs and documentation pages. */
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { root } from '../../test-support/system.ts'
import { SCOPE } from '../../test-support/published/tarballs.ts'

/** A TypeScript program that a README shows. */
export interface Program {
  readonly name: string
  readonly code: string
}

/** The testable contents of a README, or of a package's page on advanced use. */
export interface Readme {
  /** The package's name, that with `-advanced`, or `repository`. */
  readonly name: string
  /** The packages that its `npm run pack` and `npm install` lines name, with their scopes. */
  readonly installs: readonly string[]
  /** The fenced blocks that begin with ```ts run or, for a file in `examples/`, with ```ts FILE. */
  readonly programs: readonly Program[]
  /** The files in `examples/` that no page beside it shows verbatim. */
  readonly differing: readonly string[]
}

export function readReadmes(): readonly Readme[] {
  const inPackages = (file: string): string[] =>
    globSync(`{packages,components}/*/${file}`, { cwd: root }).sort().map(dirname)
  return [
    readReadme('repository', 'README.md'),
    ...inPackages('package.json').map((one) => readReadme(basename(one), `${one}/README.md`)),
    ...inPackages('ADVANCED.md').map((one) =>
      readReadme(`${basename(one)}-advanced`, `${one}/ADVANCED.md`),
    ),
  ]
}

/**
 * Returns a script for `sh -e` for each page that has fenced blocks beginning with ```sh run. The
 * blocks are joined in order. A line that ends with `# prints: TEXT` fails unless it prints that.
 */
export function readSessions(): ReadonlyMap<string, string> {
  const files = globSync(['docs/*/*.md', '{packages,components}/*/README.md'], { cwd: root }).sort()
  const sessions = files.map((file): [string, string] => {
    const blocks = readFileSync(join(root, file), 'utf8').matchAll(/^```sh run\n(.*?)^```$/gms)
    const script = [...blocks].map(([, code]) => code).join('')
    return [file, script.replaceAll(/^(.*?) +# prints: (.*)$/gm, `out=$$($1); test "$$out" = '$2'`)]
  })
  return new Map(sessions.filter(([, script]) => script !== ''))
}

function readReadme(name: string, page: string): Readme {
  const folder = join(root, dirname(page))
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8')
  const markdown = read(basename(page))
  const blocks = [...markdown.matchAll(/^```ts (\S+)\n(.*?)^```$/gms)]
  const programs = blocks.map(([, info = '', code = ''], index) => ({
    name: info === 'run' ? `program-${index + 1}` : basename(info, '.ts'),
    code,
  }))
  const pages = globSync('{README,ADVANCED}.md', { cwd: folder }).map(read).join('')
  const isShown = (file: string): boolean => pages.includes(`\`\`\`ts ${file}\n${read(file)}\`\`\``)
  return {
    name,
    installs: installsOf(markdown),
    programs,
    differing: globSync('examples/*.ts', { cwd: folder }).filter((file) => !isShown(file)),
  }
}

function installsOf(markdown: string): readonly string[] {
  const [, packed = ''] = /^npm run pack -- (.*?)(?: --out .*)?$/m.exec(markdown) ?? []
  const [, others = ''] = /^npm install .*\.tgz(.*)$/m.exec(markdown) ?? []
  const words = (line: string): readonly string[] => line.match(/\S+/g) ?? []
  return [...words(packed).map((name) => SCOPE + name), ...words(others)]
}
