subdir('pod')
