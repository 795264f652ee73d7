/** Of what it has, the part that we use: it comes without types. */
declare module '@bcoe/v8-coverage' {
  import type { Profiler } from 'node:inspector'

  /** What several reports on one script come to. */
  export function mergeScriptCovs(
    scripts: readonly Profiler.ScriptCoverage[],
  ): Profiler.ScriptCoverage
}
