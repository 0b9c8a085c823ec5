/** After any other expected failure, the export reads its position from the target again, and continues from there. */
import { ToolError } from '#libs/tools/client';

/** Another attempt would not help. */
export class Refusal extends ToolError {}

/** The target cannot be brought up to date from its position. The message says why, as a clause. */
export class CopyNeeded extends ToolError {}
