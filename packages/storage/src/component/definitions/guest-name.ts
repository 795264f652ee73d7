import type { VolumeView } from '../commands.ts'

/** Returns the name of the VM or project whose disk a volume is. Users never chose its own name. */
export function guestNameOf({ belongsTo }: Pick<VolumeView, 'belongsTo'>): string | undefined {
  return belongsTo?.replace(/^VM /, '')
}
