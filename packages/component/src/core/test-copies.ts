/**
 * The throw-away projects and VMs in which backups are tested. They are nobody's trouble: the
 * verdict, the findings and the history leave them out, and only the test reports its outcome.
 */

/** Returns true for the name of a copy that tests a backup. No user can choose such a name. */
export const isTestCopy = (name: string): boolean => /^backup-test-[0-9a-f]{8}$/.test(name)

/** Returns true if the subject of a finding or an event is a test copy, or its volume. */
export const isAboutTestCopy = ({ subject = '' }: { readonly subject?: string }): boolean =>
  isTestCopy(subject.replace(/^vm-(.+)-[0-9a-f]{8}$/, '$1'))
