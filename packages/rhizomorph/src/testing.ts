/**
 * Test helpers for code that uses channels: a proxy that injects faults, a clock that can jump, and
 * an in-process network.
 *
 * @packageDocumentation
 */
export { Cable } from './testing/cable.ts'
export { JumpingClock } from './testing/jumping-clock.ts'
export { MemberNet, type NetMember } from './testing/member-net.ts'
