/** The lines with which `up` reports a start. They need no I/O. */
export { devLines, upLines } from './core/up-lines.ts'
