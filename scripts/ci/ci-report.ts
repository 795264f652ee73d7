/** The results of a CI command. A missing or truncated report counts as a failure. */

export interface Counts {
  readonly passed: number
  readonly failed: number
  /** The names of the failed tests, with the reason if it is known. */
  readonly failures: readonly string[]
  /** One line for each skipped test. */
  readonly skipped: readonly string[]
  /** One line for each problem with the report itself. These are counted in `failed`. */
  readonly faults: readonly string[]
}

const REASON_LENGTH_MAX = 600

const NOTHING: Counts = { passed: 0, failed: 0, failures: [], skipped: [], faults: [] }

const faulty = (fault: string): Counts => ({ ...NOTHING, failed: 1, faults: [fault] })

/** Returns the counts of something that could not run. */
export function skippedWith(reason: string): Counts {
  return { ...NOTHING, skipped: [reason] }
}

export function addCounts(all: readonly Counts[]): Counts {
  return {
    passed: all.reduce((sum, { passed }) => sum + passed, 0),
    failed: all.reduce((sum, { failed }) => sum + failed, 0),
    failures: all.flatMap(({ failures }) => failures),
    skipped: all.flatMap(({ skipped }) => skipped),
    faults: all.flatMap(({ faults }) => faults),
  }
}

interface VitestReport {
  readonly testResults: readonly {
    readonly name: string
    readonly status: string
    readonly assertionResults: readonly {
      readonly status: string
      readonly fullName: string
      readonly failureMessages?: readonly string[]
      readonly meta: { readonly skipReason?: string }
    }[]
  }[]
}

/** Counts the results in vitest's JSON report. `undefined` means that no report was written. */
export function countVitest(report: string | undefined): Counts {
  if (report === undefined) return faulty('no report of vitest')
  let files: VitestReport['testResults']
  try {
    files = (JSON.parse(report) as VitestReport).testResults
  } catch (error) {
    return faulty(`vitest's report is no JSON: ${String(error)}`)
  }
  const tests = files.flatMap(({ assertionResults }) => assertionResults)
  const ofStatus = (status: string) => tests.filter((test) => test.status === status)
  // A file that fails to load, or whose hook fails, has no failed test.
  const faults = files
    .filter(({ status, assertionResults }) => {
      return status === 'failed' && !assertionResults.some((test) => test.status === 'failed')
    })
    .map(({ name }) => `${name} failed outside of its tests`)
  if (tests.length === 0) faults.push('vitest ran no test')
  return {
    passed: ofStatus('passed').length,
    failed: ofStatus('failed').length + faults.length,
    failures: ofStatus('failed').map(({ fullName, failureMessages = [] }) =>
      [fullName, ...failureMessages.slice(0, 1).map(inBrief)].join(': '),
    ),
    // The reason is in the test's name, or was given at run time (see vitest-skip-reasons.ts).
    skipped: tests
      .filter(({ status }) => status !== 'passed' && status !== 'failed')
      .map(({ fullName, meta: { skipReason } }) =>
        skipReason === undefined ? fullName : `${fullName}: ${skipReason}`,
      ),
    faults,
  }
}

/** Shortens a failure message to one line, so that the end of CI's output shows the cause. */
function inBrief(message: string): string {
  return message.replaceAll(/\s+/g, ' ').slice(0, REASON_LENGTH_MAX)
}

/** Matches a TAP test at any depth, with the details in which node:test marks suites. */
const TAP_TEST = /^( *)(not ok|ok) \d+(?: - )?(.*)\n(?: *---\n([^]*?)\n *[.]{3}$)?/gm

/** Matches the name and reason of a test with a SKIP or TODO directive. */
const TAP_DIRECTIVE = /^(.*?) # (?:SKIP|TODO)(?: (.*))?$/i

/** Counts the results in a command's standard output, which holds one or more TAP reports. */
export function countTap(output: string): Counts {
  let planned: number | undefined
  const skipped: string[] = []
  for (const [, count = '', reason] of output.matchAll(/^1\.\.(\d+)(?: # SKIP (.*))?$/gm)) {
    planned = (planned ?? 0) + Number(count)
    if (reason !== undefined) skipped.push(reason)
  }
  const failures: string[] = []
  let passed = 0
  let reported = 0
  for (const [, indent, status, line = '', details = ''] of `${output}\n`.matchAll(TAP_TEST)) {
    if (indent === '') reported++
    const [directive, name = '', reason = 'no reason given'] = TAP_DIRECTIVE.exec(line) ?? []
    if (directive !== undefined) skipped.push(unescapeTap(`${name}: ${reason}`))
    else if (details.includes("type: 'suite'")) continue
    else if (status === 'ok') passed++
    else failures.push(unescapeTap(line))
  }
  const faults: string[] = []
  // A program that stops early has not reported all its tests, even if it exits with 0.
  if (planned !== reported) faults.push(`TAP with ${reported} of ${planned ?? 'unknown'} tests`)
  else if (reported + skipped.length === 0) faults.push('TAP of no test')
  return { passed, failed: failures.length + faults.length, failures, skipped, faults }
}

function unescapeTap(text: string): string {
  return text.replaceAll(/\\([#\\])/g, '$1')
}

/** Combines a command's report, if it has one, with its exit code (`null` if a signal ended it). */
export function judge(report: Counts | undefined, exitCode: number | null): Counts {
  const isOk = exitCode === 0
  if (report === undefined) return { ...NOTHING, passed: isOk ? 1 : 0, failed: isOk ? 0 : 1 }
  if (isOk || report.failed > 0) return report
  // A failure that the report does not show, such as a crash or a bad setup, counts as one.
  const fault = `ended with ${exitCode ?? 'a signal'}, which its report does not explain`
  return { ...report, failed: 1, faults: [fault] }
}

/** Returns the totals as the last line of CI, and whether the run passed. */
export function summarize(all: readonly Pick<Counts, 'passed' | 'failed' | 'skipped'>[]): {
  readonly line: string
  readonly isOk: boolean
} {
  const sum = (of: (counts: (typeof all)[number]) => number): number =>
    all.reduce((total, counts) => total + of(counts), 0)
  const [passed, failed] = [sum((counts) => counts.passed), sum((counts) => counts.failed)]
  const skipped = sum((counts) => counts.skipped.length)
  const line = `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`
  return { line, isOk: failed === 0 && passed > 0 }
}
