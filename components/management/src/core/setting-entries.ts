/** The content of a revision of the network's settings. */

/** One value. */
export interface SettingEntry {
  readonly key: string
  readonly value?: unknown
  /** The id or the label of the nodes that it is for. Without it, the value is for all nodes. */
  readonly on?: string | undefined
}

/** Returns the entries with this one in place of any other for its key and nodes. */
export function withEntry(entries: readonly SettingEntry[], entry: SettingEntry): SettingEntry[] {
  const orderOf = ({ key, on = '' }: SettingEntry): string => `${key} ${on}`
  return [...withoutEntry(entries, entry), entry].sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1))
}

export function withoutEntry(
  entries: readonly SettingEntry[],
  { key, on }: SettingEntry,
): SettingEntry[] {
  return entries.filter((one) => one.key !== key || one.on !== on)
}

/**
 * Returns the values for one node, by key.
 *
 * @param selectors - the values of `on` that match the node; a later one overrides an earlier one
 */
export function valuesFor(
  entries: readonly SettingEntry[],
  selectors: readonly string[],
): Record<string, unknown> {
  const matching = [undefined, ...selectors].flatMap((on) => entries.filter((one) => one.on === on))
  return Object.fromEntries(matching.map(({ key, value }) => [key, value]))
}
