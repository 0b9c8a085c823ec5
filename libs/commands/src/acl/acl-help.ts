import { defineHelpCommand } from '../table/define-help-command.js';

/** ACL HELP */
export const aclHelp = defineHelpCommand({ id: 178, container: 'acl', group: 'server', since: '6.0.0' }, [
  'CAT [<category>]',
  '    Return the categories of commands, or the commands of one.',
  'DELUSER <username> [<username> ...]',
  '    Remove users that were made at run time, and close their connections.',
  'DRYRUN <username> <command> [<arg> ...]',
  '    Return whether the user may run the command, without running it.',
  'GENPASS [<bits>]',
  '    Return a random password of 256 bits, or of the given number of bits.',
  'GETUSER <username>',
  '    Return the flags, password hashes and rules of a user.',
  'LIST',
  '    Return all users with their rules.',
  'LOG [<count> | RESET]',
  '    Return or clear the refused requests and failed logins of this gateway.',
  'SETUSER <username> [<rule> ...]',
  '    Create or change a user, for every gateway. Takes the rules of Redis 7, and for stores',
  '    store=<pattern>, allstores and resetstores.',
  'USERS',
  '    Return the names of all users.',
  'WHOAMI',
  '    Return the name of the user of this connection.',
]);
