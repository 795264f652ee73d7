import type { renderPlace } from './cli-render.ts'
import type { planProcess, runProcess } from './cli-run.ts'

/** What another component's command needs to start a process from a file. */
export interface ProcessRunner {
  readonly planProcess: typeof planProcess
  readonly runProcess: typeof runProcess
  readonly renderPlace: typeof renderPlace
}

/** Loads the runner on demand, because every command loads this package's entry point. */
export async function loadProcessRunner(): Promise<ProcessRunner> {
  const { planProcess, runProcess } = await import('./cli-run.ts')
  const { renderPlace } = await import('./cli-render.ts')
  return { planProcess, runProcess, renderPlace }
}
