/** Decides and describes what a deploy changes about the disk of an existing project. */

interface DiskSettings {
  readonly diskMebibytes?: number | undefined
}

export function isGrown(now: DiskSettings, wanted: DiskSettings): boolean {
  return (wanted.diskMebibytes ?? 0) > (now.diskMebibytes ?? 0)
}

/**
 * Returns the size that the disk will have. A smaller size is ignored with a warning, so that a
 * script which names the first size keeps working after the disk has grown.
 */
export function settleDisk(
  { diskMebibytes: now = 0 }: DiskSettings,
  { diskMebibytes: wanted = now }: DiskSettings,
): { readonly settings: DiskSettings; readonly warnings: readonly string[] } {
  const kept = `--disk ${wanted} is ignored: the disk has ${now} MiB, and can only grow`
  return {
    settings: { diskMebibytes: Math.max(now, wanted) || undefined },
    warnings: wanted < now ? [kept] : [],
  }
}

/** Returns the lines of the plan. */
export function diskChanges(now: DiskSettings, wanted: DiskSettings): string[] {
  const sizes = `from ${now.diskMebibytes} to ${wanted.diskMebibytes} MiB`
  return isGrown(now, wanted) ? [`disk: grows ${sizes}, which restarts all services`] : []
}
