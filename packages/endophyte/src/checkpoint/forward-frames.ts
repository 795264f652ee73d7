import type { VmPort } from '@mycelium/interface'
import type { Machine } from '../machine/machine.ts'
import type { OutputCommit } from './output-commit.ts'
import type { StatusLines } from '../status-lines.ts'

export interface ForwardFramesDeps {
  readonly machine: Machine
  /** The port, already activated for this host. */
  readonly port: VmPort | undefined
  readonly commit: Pick<OutputCommit, 'send'>
  readonly lines: StatusLines
  readonly signal: AbortSignal
  /** Called when another host has taken the VM over. */
  fenced(): void
}

/** Forwards the frames of the guest's network card to its port, until `signal` aborts. */
export function forwardFrames({
  machine,
  port,
  commit,
  lines,
  signal,
  fenced,
}: ForwardFramesDeps): void {
  machine.addEventListener('frames', ({ detail }) => commit.send(detail.frames), { signal })
  machine.addEventListener(
    'unplugged',
    ({ detail }) => {
      lines.say(`the guest has no network any more: ${detail.reason}`)
    },
    { signal },
  )
  port?.addEventListener('fenced', fenced, { signal })
}
