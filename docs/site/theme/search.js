// Searches the sections of the manual, which hooks.py writes to sections.js.
/* global lunr, SECTIONS */
'use strict';

const RESULTS_MAX = 30;
const EXCERPT_LENGTH = 240;
// A guide usually answers a question better than a list of fields, and users rarely want internals or history.
const WEIGHTS = [
  [/internals\/|^(ARCHITECTURE|CHANGELOG|CONTRIBUTING|tests)|index.html#(pages|operations|apps-.*|reference)$/, 0.3],
  [/reference\/(api\/|cli\/|glossary)/, 0.7],
  [/./, 1],
];

lunr.tokenizer.separator = /[^A-Za-z0-9]/;
const words = (text) => ` ${text.toLowerCase().replace(/[^a-z0-9]+/g, ' ').trim()} `;
const index = lunr((builder) => {
  builder.field('title', { boost: 2 });
  builder.field('page', { boost: 0.5 });
  builder.field('text');
  builder.b(0.4); // penalizes long sections less than the default does
  builder.searchPipeline.before(lunr.stemmer, lunr.stopWordFilter);
  SECTIONS.forEach((section, id) => builder.add({ id, ...section }));
});

// Prefers a section that has the words in their order, and above all the one whose title is part of a pasted error message.
function phraseWeight(section, phrase) {
  section.words = section.words || [section.title, section.text].map(words);
  const [title, text] = section.words;
  const isItsError = section.url.includes('troubleshooting.html') && phrase.includes(title);
  return isItsError ? 20 : 1 + 2 * title.includes(phrase) + text.includes(phrase);
}

// The question is not parsed as a Lunr query, in which the punctuation of flags and messages would be operators.
function search(question) {
  const phrase = words(question);
  // People ask with the verb, whereas headings have the noun, and stemming does not connect the two.
  const terms = lunr.tokenizer(phrase.replace(/ back(ing)? up /, '$&backup '));
  return index.query((query) => query.term(terms)).map(({ ref, score, matchData }) => {
    const section = SECTIONS[ref];
    const stems = Object.keys(matchData.metadata);
    const [, weight] = WEIGHTS.find(([pattern]) => pattern.test(section.url));
    return { ...section, stems, score: score * weight * stems.length * phraseWeight(section, phrase) };
  }).sort((a, b) => b.score - a.score).slice(0, RESULTS_MAX);
}

// Begins at the first sentence that has the most of the words.
function excerpt({ text, stems }) {
  const count = (sentence) => stems.filter((stem) => sentence.toLowerCase().includes(stem)).length;
  const best = text.split('. ').reduce((a, b) => (count(b) > count(a) ? b : a));
  const rest = text.slice(text.indexOf(best));
  return rest.length > EXCERPT_LENGTH ? rest.slice(0, EXCERPT_LENGTH).replace(/\S*$/, '…') : rest;
}

function resultItem(result) {
  const [item, link, text] = ['li', 'a', 'p'].map((tag) => document.createElement(tag));
  link.href = result.url;
  link.textContent = result.page === result.title ? result.page : `${result.page} › ${result.title}`;
  text.textContent = excerpt(result);
  item.append(link, text);
  return item;
}

const input = document.querySelector('input');

function show() {
  const results = words(input.value).trim() ? search(input.value) : [];
  document.querySelector('#results').replaceChildren(...results.map(resultItem));
  document.querySelector('#status').textContent = `${results.length ? 'Results' : 'No results'} for “${input.value}”`;
  history.replaceState(null, '', `?${new URLSearchParams({ q: input.value })}`);
}

input.value = new URLSearchParams(location.search).get('q');
input.addEventListener('input', show);
input.form.addEventListener('submit', (event) => event.preventDefault());
input.focus();
show();
