/** The directory of one run of a nested machine, and its results as TAP. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { RUNS } from './nested-machine.ts'
import { END_LINE } from './systems.ts'

let results = 0

function report(isOk: boolean, name: string): void {
  console.log(`${isOk ? 'ok' : 'not ok'} ${++results} - ${name}`)
  if (!isOk) process.exitCode = 1
}

/** Prints the results of a machine with the time of the run, and its other lines as comments. */
export async function forwardResults(
  lines: AsyncIterable<string>,
  system: string,
  consoleLog?: string,
): Promise<void> {
  let isDone = false
  for await (const line of lines) {
    const [, verdict, name] = /^(ok|not ok) - (.*)$/.exec(line) ?? []
    if (line === END_LINE) isDone = true
    else if (verdict === undefined) console.log(line.startsWith('# ') ? line : `# ${line}`)
    else report(verdict === 'ok', `${system}: ${name} (${Math.round(process.uptime())} s)`)
  }
  const hint = consoleLog === undefined ? '' : `; see ${consoleLog}`
  if (!isDone) report(false, `${system}: the machine ended early${hint}`)
}

export function endResults(): void {
  console.log(`1..${results}`)
}

/** Runs `work` with a directory that is removed afterwards. */
export async function inDirectory(work: (directory: string) => Promise<void>): Promise<void> {
  mkdirSync(RUNS, { recursive: true })
  const directory = mkdtempSync(join(RUNS, 'run-'))
  try {
    await work(directory)
  } finally {
    rmSync(directory, { recursive: true })
  }
}
