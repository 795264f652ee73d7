import { pause } from '@mycelium/interface/system'
import type { VolumeView } from '../commands.ts'

/** The cause is looked up after this long, which leaves it time to arrive before the first note. */
const ASK_AFTER_MS = 1_000
const ANSWER_MS = 800
const AGAIN_MS = 3_000

interface WaitNotesInit {
  readonly name: string
  readonly show: (signal: AbortSignal) => Promise<VolumeView>
  readonly note: (line: string) => void
}

/**
 * Runs `work`. Within 2 s it reports what the work is waiting for, and again whenever the cause
 * changes.
 */
export async function withWaitNotes<Result>(
  { name, show, note }: WaitNotesInit,
  work: () => Promise<Result>,
): Promise<Result> {
  const done = new AbortController()
  const { signal } = done
  let told: string | undefined
  const tell = (cause: string): void => {
    if (!signal.aborted && cause !== told) note(`Waiting for volume ${name}: ${cause}`)
    told = cause
  }
  const follow = async (): Promise<void> => {
    for (await pause(ASK_AFTER_MS, signal); !signal.aborted; await pause(AGAIN_MS, signal)) {
      if (told === undefined)
        void pause(ANSWER_MS, signal).then(() => told ?? tell('its nodes have not answered yet'))
      tell(await show(signal).then(causeOf, (error: Error) => error.message))
    }
  }
  void follow()
  return await work().finally(() => done.abort())
}

function causeOf({ state, message, usedOn, isOpening }: VolumeView): string {
  if (state === 'unavailable' || state === 'waiting') return message
  if (usedOn !== undefined && isOpening !== true) return `${usedOn} holds it`
  return state === 'degraded' ? `it is being opened, with ${message}` : 'it is being opened'
}
