import { CodedError, VolumeFullError, VolumeIoError } from '@mycelium/interface'

/** Converts a system error to the matching `BlockVolume` error. */
export function volumeErrorOf(volume: string, cause: unknown): unknown {
  if (cause instanceof CodedError || cause instanceof RangeError) return cause
  const { code, message } = cause as NodeJS.ErrnoException
  if (code === 'ENOSPC' || code === 'EDQUOT') return new VolumeFullError(volume, { cause })
  return new VolumeIoError(volume, message, { cause })
}
