package raftkv

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// cache is the content of Config.CacheFile.
type cache struct {
	App      string
	Cluster  string
	Version  version
	Document json.RawMessage

	savedAt    time.Time
	isExported bool
}

// exportedCache is the format of "raftkv app export-cache" and "raftkv app run --cache".
type exportedCache struct {
	RaftKVAppCache int
	App, Cluster   string
	Version        struct {
		ID       string
		Number   uint64 `json:",string"`
		Document string
		SavedAt  int64
	}
}

// readFile refuses pipes and devices, which could block forever, and skips a byte-order mark.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxBodySize {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("not a regular file of at most 4 MiB")}
	}
	data, err := os.ReadFile(path)
	return bytes.TrimPrefix(data, []byte("\ufeff")), err
}

// loadCache returns nil if the file is missing or empty.
func loadCache(path, app string) (*cache, error) {
	data, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(bytes.TrimSpace(data)) == 0) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var c cache
	if info, err := os.Stat(path); err == nil {
		c.savedAt = info.ModTime()
	}
	var exported exportedCache
	if json.Unmarshal(data, &exported) == nil && exported.RaftKVAppCache == 1 {
		v := exported.Version
		c.App, c.Cluster, c.isExported = exported.App, exported.Cluster, true
		c.Version, c.Document = version{v.ID, v.Number}, json.RawMessage(v.Document)
		if v.SavedAt > 0 {
			c.savedAt = time.Unix(v.SavedAt, 0)
		}
	} else {
		err = json.Unmarshal(data, &c)
	}
	if err != nil || c.App != app || !isVersion(c.Version, c.Document) {
		return nil, fmt.Errorf("%s is not a cache of this app", path)
	}
	return &c, nil
}

// settings returns nil if there is no cache.
func (c *cache) settings() *Settings {
	if c == nil {
		return nil
	}
	return &Settings{c.Version, c.Document}
}

// save replaces the file atomically, so that a crash leaves either version.
func (c *cache) save(path string) error {
	directory, name := filepath.Split(path)
	file, err := os.CreateTemp(directory+".", name+".*")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	err = json.NewEncoder(file).Encode(c)
	if err == nil {
		err = file.Sync()
	}
	if closeErr := file.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return err
	}
	c.savedAt = time.Now()
	return os.Rename(file.Name(), path)
}
