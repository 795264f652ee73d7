const NAME_LENGTH_MAX = 32

/** Returns the closest valid VM name. */
export function projectNameOf(wanted: string): string {
  return wanted
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-')
    .replace(/^(?![a-z])/, 'app-')
    .slice(0, NAME_LENGTH_MAX)
}
