/** Keeps which lines of some sources have run. */
import { globSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Statement, statementsOf } from './statements.ts'
import { root } from '../../test-support/system.ts'

/** Files below this percentage are listed, so that a failure shows where to look. */
const LISTED_BELOW = 80

export interface Share {
  /** The number of lines that have a statement. */
  readonly all: number
  /** The percentage of them that ran. */
  readonly percent: number
}

export class LineCoverage {
  readonly files: readonly string[]
  readonly #statements = new Map<string, readonly Statement[]>()
  /** Whether a line ran, by file and line. */
  readonly #lines = new Map<string, Map<number, boolean>>()

  /** @param directories - a pattern for the directories of the sources, from the root */
  constructor(directories: string) {
    this.files = globSync(join(root, directories, '**/*.ts')).sort()
    for (const file of this.files) {
      const statements = statementsOf(readFileSync(file, 'utf8'))
      this.#statements.set(file, statements)
      this.#lines.set(file, new Map(statements.map(({ line }) => [line, false])))
    }
  }

  statementsIn(file: string): readonly Statement[] {
    return this.#statements.get(file) ?? []
  }

  add(file: string, line: number): void {
    const ofFile = this.#lines.get(file)
    if (ofFile?.has(line)) ofFile.set(line, true)
  }

  /** Adds the reports that worker-coverage.ts has written to a directory. Returns their number. */
  addWorkers(directory: string): number {
    const reports = globSync(join(directory, '*.json'))
    for (const report of reports) {
      const ran = JSON.parse(readFileSync(report, 'utf8')) as Record<string, readonly number[]>
      for (const [file, lines] of Object.entries(ran))
        for (const line of lines) this.add(file, line)
    }
    return reports.length
  }

  share(files: readonly string[] = this.files): Share {
    const flags = files.flatMap((file) => [...(this.#lines.get(file)?.values() ?? [])])
    const covered = flags.filter((hasRun) => hasRun).length
    return { all: flags.length, percent: (100 * covered) / Math.max(flags.length, 1) }
  }

  /** Prints the lines that did not run in the least covered files, as comments of TAP. */
  printGaps(): void {
    for (const [file, lines] of this.#lines) {
      const { all, percent } = this.share([file])
      if (percent >= LISTED_BELOW || all === 0) continue
      const missed = [...lines].filter(([, hasRun]) => !hasRun).map(([line]) => line)
      console.log(`# ${percent.toFixed(0).padStart(3)} % ${relative(root, file)}: ${missed}`)
    }
  }
}
