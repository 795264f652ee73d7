/** Reads the labels with which Watchtower's users choose the containers that are updated. */

const PREFIX = 'com.centurylinklabs.watchtower.'
/** The values are booleans in the forms that Go accepts. */
const TRUE = /^(?:1|t|true)$/i
const FALSE = /^(?:0|f|false)$/i

export function isExcluded(labels: Readonly<Record<string, string>>): boolean {
  return (
    FALSE.test(labels[`${PREFIX}enable`] ?? '') || TRUE.test(labels[`${PREFIX}monitor-only`] ?? '')
  )
}

/** True for the label without which Watchtower's `--label-enable` leaves a container alone. */
export function isMarked(labels: Readonly<Record<string, string>>): boolean {
  return TRUE.test(labels[`${PREFIX}enable`] ?? '')
}
