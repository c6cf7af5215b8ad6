subdir('machine')
subdir('pod')
