/** The exports that code without I/O may import. */
export { largestGuest } from './core/vm-memory.ts'
