/** Decides which slots a machine may remove. */
import type { Upgrade, UpgradeRelease } from './upgrade.ts'

export interface SlotUsers {
  readonly upgrade: Pick<Upgrade, 'release' | 'former'>
  /** The release of the daemon, and the one that the machine starts next. */
  readonly running: UpgradeRelease | undefined
  readonly good: UpgradeRelease | undefined
}

/** Returns the slots that the machine neither runs nor may be told to run. */
export function oldSlots(ids: readonly string[], { upgrade, running, good }: SlotUsers): string[] {
  const kept = [upgrade.release, upgrade.former?.release, running, good]
  return ids.filter((id) => !kept.some((one) => one?.id === id))
}

/**
 * Returns true if a process runs from the slot, which must then stay. A host process starts its
 * guard by a path in its slot, and may do so at any time.
 */
export function isSlotInUse(id: string, commandLines: readonly string[]): boolean {
  return commandLines.some((line) => line.includes(`/${id}/`))
}
