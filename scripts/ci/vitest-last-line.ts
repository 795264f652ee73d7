/** A vitest reporter that names the skipped tests and ends the run with the same line as CI. */
import type { Reporter, TestCase, TestModule, Vitest } from 'vitest/node'
import { summarize } from './ci-report.ts'

/** The reason is either in the test's name or was given to `skip()`. */
function describeSkip(test: TestCase): string {
  const result = test.result()
  const note = result.state === 'skipped' ? result.note : undefined
  return note === undefined ? test.fullName : `${test.fullName}: ${note}`
}

export default class LastLine implements Reporter {
  #hasNameFilter = false

  onInit({ config }: Vitest): void {
    this.#hasNameFilter = config.testNamePattern !== undefined
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly unknown[]): void {
    const all = modules.map((module) => {
      const tests = (state: 'passed' | 'failed' | 'skipped'): TestCase[] => [
        ...module.children.allTests(state),
      ]
      // A file can fail without a failed test: while it loads, or in a hook.
      const failed = Math.max(tests('failed').length, module.ok() ? 0 : 1)
      return { passed: tests('passed').length, failed, skipped: tests('skipped').map(describeSkip) }
    })
    // Vitest also reports every test that a name filter leaves out as skipped.
    if (!this.#hasNameFilter) {
      for (const test of all.flatMap(({ skipped }) => skipped)) console.log(`skipped: ${test}`)
    }
    console.log(summarize([...all, { passed: 0, failed: unhandled.length, skipped: [] }]).line)
  }
}
