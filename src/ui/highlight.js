// Colours for JSON, and for the `name = value` lines and comments of configuration files.
import { span } from './dom.js';

const JSON_TOKENS = /("(?:[^"\\\n]|\\.)*"(?=\s*:))|("(?:[^"\\\n]|\\.)*"?)|(-?\d[\d.eE+-]*|\b(?:true|false|null)\b)/g;
const TEXT_TOKENS = /(^[ \t]*[\w.-]+(?= *(?:=|:\s)))|("[^"\n]*")|(\b(?:\d[\d.]*|true\b|false\b))|(^[ \t]*[#;].*)/gm;
const CLASSES = ['name', 'string', 'literal', 'muted']; // by the group that matched

/**
 * `[section]` begins an INI file, not an array.
 * @param {string} text
 */
export const looksLikeJson = (text) => /^\s*(\{|\[\s*([[\]{"\d-]|true|false|null|$))/.test(text);

/**
 * Overwrites comments with spaces, and in a text that has some, also trailing commas.
 * @param {string} text
 */
export function withoutComments(text) {
  const blank = (/** @type {string} */ token) => (token.startsWith('"') ? token : token.replace(/./g, ' '));
  const strict = text.replace(/"(?:[^"\\\n]|\\.)*"?|\/\/.*|\/\*[^]*?(\*\/|$)/g, (token, end) => (end === '' ? token : blank(token)));
  return strict === text ? text : strict.replace(/"(?:[^"\\\n]|\\.)*"?|,(?=\s*[\]}])/g, blank);
}

/**
 * Returns the syntax error of a text that looks like JSON, or an empty string.
 * @param {string} text
 */
export function jsonFault(text) {
  try {
    JSON.parse(looksLikeJson(text) ? withoutComments(text) : '0');
    return '';
  } catch (error) {
    return /** @type {Error} */ (error).message;
  }
}

/** @param {string} text @param {boolean} isJson @returns {Child[]} */
export function highlight(text, isJson) {
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(isJson ? JSON_TOKENS : TEXT_TOKENS)) {
    parts.push(text.slice(end, match.index), span(CLASSES[match.slice(1).findIndex(Boolean)], match[0]));
    end = (match.index || 0) + match[0].length;
  }
  return [...parts, text.slice(end)];
}
