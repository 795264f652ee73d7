/**
 * The packages whose own tests must run 80 % of their lines. Each has the directory below `src/`
 * and `test/` that counts, which is `.` for all of it.
 */
export const OWN_COVERAGE: Readonly<Record<string, '.' | 'component'>> = {
  access: '.',
  backup: 'component',
  bridge: 'component',
  events: '.',
  https: '.',
  management: '.',
  membership: '.',
  page: '.',
  vpn: '.',
}
