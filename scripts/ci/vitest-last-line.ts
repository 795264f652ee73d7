/** Reporter of vitest: ends `npm test` with the line that ends CI. */
import type { Reporter, TestModule } from 'vitest/node'
import { summarize } from './ci-report.ts'

export default class LastLine implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly unknown[]): void {
    const all = modules.map((module) => {
      const named = (state: 'passed' | 'failed' | 'skipped'): string[] =>
        Array.from(module.children.allTests(state), ({ fullName }) => fullName)
      // A file can fail without a test: when it is loaded, or in a hook.
      const failed = Math.max(named('failed').length, module.ok() ? 0 : 1)
      return { passed: named('passed').length, failed, skipped: named('skipped') }
    })
    console.log(summarize([...all, { passed: 0, failed: unhandled.length, skipped: [] }]).line)
  }
}
