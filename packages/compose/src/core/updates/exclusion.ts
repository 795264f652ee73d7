/** Reads the labels with which Watchtower's users keep a container from being updated. */

const PREFIX = 'com.centurylinklabs.watchtower.'

/** The values are booleans in the forms that Go accepts. */
export function isExcluded(labels: Readonly<Record<string, string>>): boolean {
  return (
    /^(?:0|f|false)$/i.test(labels[`${PREFIX}enable`] ?? '') ||
    /^(?:1|t|true)$/i.test(labels[`${PREFIX}monitor-only`] ?? '')
  )
}
