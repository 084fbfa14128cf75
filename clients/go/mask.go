package raftkv

import (
	"encoding/json"
	"net/url"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	maskedTextMax = 4096 // bounds the work
	fragmentSize  = 8    // a part of a string is masked from this size on
	wordSize      = 4    // a shorter string is masked only where it is a whole word
)

var quotation = regexp.MustCompile(`"([^"]{4,})"`)
var urlPassword = regexp.MustCompile(`^[\w+.-]+://[^/:@]*:(.+)@`)

// masker finds the parts of an error's text that come from a document. The library cannot know which
// settings are secret, so it treats every string as one.
type masker struct {
	text      string
	fragments map[string][]int // the offsets of each substring of fragmentSize bytes
	quoted    [][]int
	owners    []owner // for each byte of the text
}

type owner struct {
	setting string
	size    int // of the match; the longest names the setting
}

// mask replaces what text quotes from the documents with the names of the settings, as in
// "cannot reach <db.url>". A nil version is skipped.
func mask(text string, versions ...*Settings) string {
	if len(text) > maskedTextMax {
		text = text[:maskedTextMax]
	}
	m := masker{text, map[string][]int{}, quotation.FindAllStringSubmatchIndex(text, 64), make([]owner, len(text))}
	for at := 0; at+fragmentSize <= len(text); at++ {
		m.fragments[text[at:at+fragmentSize]] = append(m.fragments[text[at:at+fragmentSize]], at)
	}
	for _, settings := range versions {
		if settings != nil {
			decoder := json.NewDecoder(strings.NewReader(string(settings.document)))
			decoder.UseNumber()
			var document any
			if decoder.Decode(&document) != nil {
				return "the error is withheld, because it cannot be checked for secrets"
			}
			m.walk(document, nil)
		}
	}
	var result strings.Builder
	for at, it := range m.owners {
		if it.size == 0 {
			result.WriteByte(text[at])
		} else if at == 0 || m.owners[at-1].size == 0 || m.owners[at-1].setting != it.setting {
			result.WriteString("<" + it.setting + ">")
		}
	}
	return strings.ToValidUTF8(result.String(), "")
}

func (m *masker) walk(value any, path []string) {
	switch value := value.(type) {
	case map[string]any:
		names := make([]string, 0, len(value))
		for name := range value {
			names = append(names, name)
		}
		sort.Strings(names) // equal values always get the same name
		for _, name := range names {
			m.walk(value[name], append(path, name))
		}
	case []any:
		for index, element := range value {
			m.walk(element, append(path, strconv.Itoa(index)))
		}
	case string:
		setting := strings.Join(path, ".")
		for form := range formsOf(value) {
			m.findFragments(form, setting)
			m.findWhole(form, setting)
			m.findQuoted(form, setting)
		}
	}
}

// formsOf returns the ways in which errors commonly spell a string.
func formsOf(value string) map[string]bool {
	forms := map[string]bool{
		value: true, strings.TrimSpace(value): true, url.QueryEscape(value): true, url.PathEscape(value): true,
	}
	encoded, _ := json.Marshal(value)
	for _, quoted := range []string{string(encoded), strconv.Quote(value), strconv.QuoteToASCII(value)} {
		forms[quoted[1:len(quoted)-1]] = true
	}
	if match := urlPassword.FindStringSubmatch(value); match != nil { // parsers end a password at / ? or #
		decoded, _ := url.PathUnescape(match[1])
		forms[match[1]], forms[decoded] = true, true
		for _, part := range strings.FieldsFunc(match[1], func(r rune) bool { return strings.ContainsRune("/?#@", r) }) {
			forms[part] = true
		}
	}
	delete(forms, "")
	return forms
}

func (m *masker) cover(from, to int, it owner) {
	for at := from; at < to; at++ {
		if m.owners[at].size < it.size {
			m.owners[at] = it
		}
	}
}

func (m *masker) findFragments(form, setting string) {
	for from := 0; from+fragmentSize <= len(form); from++ {
		fragment := form[from : from+fragmentSize]
		for _, at := range m.fragments[fragment] {
			m.cover(at, at+fragmentSize, owner{setting, fragmentSize})
		}
		delete(m.fragments, fragment) // repetitive input would otherwise take quadratic time
	}
}

func (m *masker) findWhole(form, setting string) {
	for at := 0; ; at++ {
		skipped := strings.Index(m.text[at:], form)
		if skipped < 0 {
			return
		}
		at += skipped
		before, _ := utf8.DecodeLastRuneInString(m.text[:at])
		after, _ := utf8.DecodeRuneInString(m.text[at+len(form):])
		if len(form) >= wordSize || !(isWordRune(before) || isWordRune(after)) {
			m.cover(at, at+len(form), owner{setting, len(form) + 1})
		}
	}
}

// findQuoted finds short parts, such as the password that url.Parse reports as an invalid port.
func (m *masker) findQuoted(form, setting string) {
	for _, match := range m.quoted {
		if from, to := match[2], match[3]; to-from < fragmentSize && strings.Contains(form, m.text[from:to]) {
			m.cover(from, to, owner{setting, to - from})
		}
	}
}

func isWordRune(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// maskedError has a text without secrets, and still matches its cause in errors.Is and errors.As.
type maskedError struct {
	text  string
	cause error
}

func (e *maskedError) Error() string { return e.text }
func (e *maskedError) Unwrap() error { return e.cause }
