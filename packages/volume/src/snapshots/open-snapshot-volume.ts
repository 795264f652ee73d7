import type { Closable } from '@mycelium/interface'
import { checkType, givenOptions } from '@mycelium/interface/arguments'
import { FileVolume } from '../file-volume.ts'
import { type FileVolumeOptions, openVolumeFiles } from '../open-file-volume.ts'
import { LayeredVolume } from './layered-volume.ts'
import { snapshotFilesIn } from './snapshot-files.ts'
import type { SnapshotInfo, SnapshotVolume } from './types.ts'

export interface SnapshotVolumeOptions extends FileVolumeOptions {
  /**
   * Called for each snapshot that is lost: because a write needed its space, or because its files
   * or the image are missing when the volume is opened.
   */
  readonly onDropped?: (snapshot: SnapshotInfo) => void
  /**
   * Returns the stored format for the next snapshot. Format 1 makes small writes much slower, but
   * version 0.2.0 cannot open a volume while it has a snapshot of format 2.
   *
   * @default () => 2
   */
  readonly snapshotFormat?: () => 1 | 2
}

/**
 * Opens a file volume together with its snapshots, and finishes an interrupted rollback. Any volume
 * of `openFileVolume` can be opened so. Rejects like that function, and with the errors of a write.
 */
export async function openSnapshotVolume(
  folder: string,
  given: SnapshotVolumeOptions = {},
): Promise<SnapshotVolume & Closable> {
  checkType('folder', folder, 'string')
  const options = givenOptions('openSnapshotVolume', given, {
    isNested: 'boolean?',
    onDropped: 'function?',
    sizeBytes: 'number?',
    snapshotFormat: 'function?',
    writer: 'object?',
  })
  const { writer, onDropped, snapshotFormat } = options
  const live = new FileVolume(await openVolumeFiles(folder, options))
  const files = snapshotFilesIn(folder)
  return await LayeredVolume.open({ live, files, lost: writer?.lost, onDropped, snapshotFormat })
}
